#include "cluster/commit/reads/read_service.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "base/work.hpp"
#include "cluster/commit/call_context.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/commit/reads/reads.hpp"
#include "cluster/extension/chroot_context.hpp"
#include "cluster/extension/form.hpp"

namespace troupe::commit {

namespace {

/// Whether the reply may be large, and the tree tells its size in advance.
bool has_measurable_reply(zk::op op) {
  return op == zk::op::get_data || op == zk::op::get_children || op == zk::op::get_children2 || op == zk::op::get_acl;
}

/// Takes the opcode as the client has sent it.
std::optional<call_request> call_in(const connection& client, zk::op op, std::string_view body) {
  if (op == zk::op::create_container) op = zk::op::create2;  // as in the router
  if (!is_call(client, op, body)) return std::nullopt;
  return decode_call(op, body);
}

}  // namespace

struct read_service::open_call {
  open_call(read_service& reads, conn_id from, session_id session, credentials_pointer identities, std::int32_t number,
            zk::op opcode, std::string_view bytes)
      : conn(from),
        creds(std::move(identities)),
        xid(number),
        op(opcode),
        body(bytes),
        asked(decode_call(op, body)),
        type(*reads.types_->known.find(asked.name, asked.version, asked.form)),
        context({session, *creds}, reads.clock_.wall_ms(), type.about, reads.replica_.db(),
                reads.replica_.child_names()) {}

  extension::outcome run_in_place(extension::executor& how) { return how.run(type, asked.request, below_chroot); }

  void write_reply(zxid_t zxid, const extension::outcome& result, stream_batch& stream) const {
    const call_reply_form form{op, std::string(asked.path), extension::is_text(asked.request)};
    append_reply(stream, conn, false,
                 [&](jute::writer& out) { write_call_outcome(out, xid, zxid, form, result.error, result.text); });
  }

  conn_id conn;
  credentials_pointer creds;
  std::int32_t xid;
  zk::op op;
  std::string body;
  call_request asked;
  const extension::registered& type;
  reading_context context;
  extension::chroot_context below_chroot{context, asked.chroot};
  extension::call handler{type, asked.request, below_chroot};
};

void read_service::fit_to_free_memory(std::size_t free_bytes) {
  reply_limit_bytes_ = flow::max_reply_bytes(free_bytes);
  subscriptions_.limit_states(reply_limit_bytes_);
}

bool read_service::is_read_only(const call_request& call) const {
  const auto* type = types_ ? types_->known.find(call.name, call.version, call.form) : nullptr;
  return type && type->about.read_only;
}

bool read_service::calls_plugin(const connection& client, zk::op op, std::string_view body) const {
  const auto call = call_in(client, op, body);
  const auto* type = call && types_ ? types_->known.find(call->name, call->version, call->form) : nullptr;
  return type && type->about.read_only && !type->ours;
}

bool read_service::may_run_only_once(const connection& client, zk::op op, std::string_view body) const {
  return op == zk::op::subscribe || calls_plugin(client, op, body);
}

bool read_service::has_open_ended_reply(const connection& client, zk::op op, std::string_view body) const {
  if (op == zk::op::filtered_list || op == zk::op::list_with_stat_and_data || op == zk::op::list_recursive) return true;
  if (op == zk::op::get_ephemerals || op == zk::op::multi_read || op == zk::op::subscribe) return true;
  const auto call = call_in(client, op, body);
  return call && is_read_only(*call);
}

bool read_service::may_have_large_reply(const connection& client, zk::op op, std::string_view body) const {
  return has_measurable_reply(op) || has_open_ended_reply(client, op, body);
}

std::optional<std::size_t> read_service::answer_on_trial(const connection& client, zk::op op, std::string_view body,
                                                         std::size_t limit_bytes) {
  if (may_run_only_once(client, op, body)) return std::nullopt;
  stream_batch trial;
  if (about(op).by != service::read) {
    open_call call(*this, client.id, client.session, client.creds, 0,
                   op == zk::op::create_container ? zk::op::create2 : op, body);
    call.write_reply(replica_.zxid(), call.run_in_place(*types_->how), trial);
    return trial.bytes.size();
  }
  std::vector<std::string> refusals;
  reader_of_znodes reader{client.id, *client.creds, client.session, replica_.configured_members()};
  reader.list_limit_bytes = limit_bytes;
  reader.multi_read_limit_bytes = limit_bytes;
  reader.warnings = &refusals;
  reader.is_clickhouse = client.is_clickhouse;
  if (settings_.clickhouse_keeper) reader.keeper = &keeper_.get();
  answer_read(replica_.db(), reader, 0, op, body, trial);
  if (!refusals.empty() || error_in_reply(trial.bytes) == zk::err::quota_exceeded) return std::nullopt;
  return trial.bytes.size();
}

std::size_t read_service::measure_reply(zk::op op, std::string_view body) const {
  constexpr std::size_t header_and_stat_bytes = 88;
  const auto& db = replica_.db();
  const auto* node = has_measurable_reply(op) ? db.find(jute::reader(body).ustring()) : nullptr;
  if (!node) return header_and_stat_bytes;
  if (op == zk::op::get_data) return header_and_stat_bytes + db.data_of(*node).size();
  if (op != zk::op::get_acl) return header_and_stat_bytes + bytes_of_children(db, *node);
  std::string encoded;
  jute::writer out(encoded);
  if (const auto& acl = db.acl_of(*node)) zk::write(out, static_cast<const zk::acl_list&>(*acl));
  count_work(work_of_bytes(encoded.size()));
  return header_and_stat_bytes + encoded.size();
}

std::optional<std::size_t> read_service::estimate_reply_bytes(const connection& client, zk::op op,
                                                              std::string_view body, std::size_t trial_bytes) {
  const bool is_open_ended = has_open_ended_reply(client, op, body);
  auto bytes = is_open_ended ? answer_on_trial(client, op, body, trial_bytes) : measure_reply(op, body);
  // The writes before the read may create or enlarge a znode.
  if (bytes && (is_open_ended || has_measurable_reply(op)) && !client.queue.empty())
    *bytes += client.largest_write_bytes;
  return bytes;
}

void read_service::reserve_reply(connection& client, waiting& read) {
  constexpr std::uint64_t work_of_any_read = 3;
  const auto work_before = work_done();
  const auto estimate = estimate_reply_bytes(client, read.op, read.bytes, flow::pool_sizes{}.window_bytes);
  const auto largest_bytes = std::min(max_multi_read_bytes, reply_limit_bytes_);
  const auto bytes = std::min(estimate.value_or(largest_bytes), settings_.max_step_bytes);
  // The answer will look at the same znodes as the estimate.
  read.work = static_cast<std::uint32_t>(work_of_any_read + work_done() - work_before + read.bytes.size() / 16);
  read.expected_bytes = static_cast<std::uint32_t>(bytes);
  ledger_.set_expected(client.replies, client.replies.expected_bytes + bytes);
  auto& accounts = meters_.accounts;
  if (accounts.empty()) return;
  const auto& tenants = accounts.tenants_of(client, read.op, read.bytes);
  if (!accounts.limits_bytes(tenants)) return;
  accounts.take(tenants, 0, bytes);
  read.reserved_bytes = read.expected_bytes;
}

bool read_service::answer_reserved(connection& client, const waiting& read, effects& fx) {
  ledger_.set_expected(client.replies, client.replies.expected_bytes - read.expected_bytes);
  if (read.reserved_bytes != 0) meters_.accounts.refund(client, read.op, read.bytes, read.reserved_bytes);
  // Open-ended replies are not shared, so a znode that has grown meanwhile would be copied for each read that waits.
  if (ledger_.is_overdrawn() && has_open_ended_reply(client, read.op, read.bytes)) {
    const auto allowed_bytes = read.expected_bytes + flow::pool_sizes{}.reserve_bytes;
    if (answer_on_trial(client, read.op, read.bytes, allowed_bytes).value_or(SIZE_MAX) > allowed_bytes) {
      connections_.close_for(
          "a reply has grown while its read waited behind a write, and the memory for clients is used up; send fewer "
          "reads at once, or raise `memory`",
          client, fx);
      return false;
    }
  }
  return answer(client, read.creds, read.xid, read.op, read.bytes, fx);
}

std::size_t read_service::finish_reply(connection& client, std::size_t begin, flow::body_ref body,
                                       stream_batch& stream) {
  auto bytes = stream.bytes.size() - begin;
  const auto header_end = begin + flow::header_bytes;
  if (!body && ledger_.shares(bytes)) body = ledger_.add({}, stream.bytes.substr(header_end));
  if (body) {
    bytes = flow::header_bytes + body->bytes->size();
    stream.bytes.resize(header_end);
    set_frame_size(stream.bytes, begin, bytes);
    stream.bodies.push_back(body->bytes);
    stream.items.back().size = flow::header_bytes;
    stream.items.back().index = static_cast<std::uint32_t>(stream.bodies.size());
  }
  ledger_.on_built(client.replies, bytes, body);
  return bytes;
}

bool read_service::answer(connection& client, const credentials_pointer& creds, std::int32_t xid, zk::op op,
                          std::string_view body, effects& fx) {
  if (op == zk::op::close_session) {  // of a local session; the leader closes all others
    sessions_.erase_local(client.session);
    connections_.send_status(client, xid, replica_.zxid(), zk::err::ok, after_reply::close, fx);
    return false;
  }
  if (fx.stream.bytes.size() > settings_.max_step_bytes) {
    connections_.close_for("too many large replies wait behind one write; send fewer reads at once", client, fx);
    return false;
  }
  if (is_call(client, op, body)) {
    open_call_ = std::make_shared<open_call>(*this, client.id, client.session, creds, xid, op, body);
    if (open_call_->type.ours) complete_call(open_call_->run_in_place(*types_->how), fx);
    return true;
  }
  if (about(op).by != service::read) return answer_other(client, xid, op, body, fx);
  const auto reply_begin = fx.stream.bytes.size();
  if (op == zk::op::add_watch || op == zk::op::set_watches2) connections_.mark_persistent_watcher(client);
  reader_of_znodes reader{client.id, *creds, client.session, replica_.configured_members()};
  reader.traffic = &replica_.traffic();
  reader.multi_read_limit_bytes = std::min({max_multi_read_bytes, settings_.max_step_bytes, reply_limit_bytes_});
  reader.list_limit_bytes = reply_limit_bytes_;
  reader.warnings = &fx.log;
  if (op == zk::op::get_data && announces_keeper(jute::reader(body).ustring())) client.looks_for_keeper = true;
  if (settings_.clickhouse_keeper) {
    client.is_clickhouse = client.looks_for_keeper;
    reader.keeper = &keeper_.get();
    reader.is_clickhouse = client.is_clickhouse;
  }
  reader.ledger = &ledger_;
  const auto warnings = fx.log.size();
  const auto items = fx.stream.items.size();
  auto shared = answer_read(replica_.db(), reader, xid, op, body, fx.stream);
  if (fx.log.size() != warnings) ++fx.memory_refusals;
  if (op == zk::op::multi_read && !client.takes_limit_errors() &&
      error_in_reply(std::string_view(fx.stream.bytes).substr(reply_begin)) == zk::err::quota_exceeded) {
    // ZooKeeper's client drops the connection over a reply that is too large, and only then do applications split the batch.
    fx.stream.items.resize(items);
    fx.stream.bytes.resize(reply_begin);
    fx.log.resize(warnings);
    connections_.close_for("the reply to its multiRead exceeds " + std::to_string(reader.multi_read_limit_bytes >> 20) +
                               " MiB, the limit at the present free memory; read fewer znodes at once",
                           client, fx);
    return false;
  }
  on_answered(client, creds, op, body, reply_begin, std::move(shared), fx);
  return true;
}

void read_service::on_answered(connection& client, const credentials_pointer& creds, zk::op op, std::string_view body,
                               std::size_t reply_begin, flow::body_ref shared, effects& fx) {
  const auto bytes = finish_reply(client, reply_begin, std::move(shared), fx.stream);
  meters_.on_read_reply(client, op, body, bytes);
  if (audit_.enabled() && error_in_reply(std::string_view(fx.stream.bytes).substr(reply_begin)) == zk::err::no_auth)
    audit_.record_refusal(client, creds, op, body, zk::err::no_auth, fx);
  count_work(1 + work_of_bytes(bytes));
}

const extension::call* read_service::awaited_call() const { return open_call_ ? &open_call_->handler : nullptr; }

void read_service::complete_call(const extension::outcome& result, effects& fx) {
  const auto call = std::move(open_call_);
  const auto reply_begin = fx.stream.bytes.size();
  call->write_reply(replica_.zxid(), result, fx.stream);
  on_answered(*connections_.find(call->conn), call->creds, call->op, call->body, reply_begin, {}, fx);
}

bool read_service::has_states_to_copy() const {
  return subscriptions_.is_copying() || (subscriptions_.next_state() != nullptr && ledger_.has_room());
}

void read_service::copy_states(effects& fx) {
  while (has_states_to_copy() && !subscriptions_.is_budget_spent()) {
    auto* client = connections_.find(subscriptions_.next_state()->conn);
    const auto state_bytes_before = fx.stream.state_bytes;
    const auto done = subscriptions_.copy_next_state(client, fx.stream);
    const auto bytes = fx.stream.state_bytes - state_bytes_before;
    ledger_.on_state(bytes);
    if (!done || done->request.empty() || client == nullptr) continue;
    meters_.on_read_reply(*client, zk::op::subscribe, done->request, bytes);
    if (!client->deferred_frames.empty()) connections_.schedule(*client);
  }
}

bool read_service::answer_other(connection& client, std::int32_t xid, zk::op op, std::string_view body, effects& fx) {
  if (!on_actor_port(client.id)) {  // as in ZooKeeper, an unknown opcode closes the connection
    connections_.send_status(client, xid, replica_.zxid(), zk::err::unimplemented, after_reply::close, fx);
    return false;
  }
  if (op == zk::op::subscribe) {
    const auto state_bytes_before = fx.stream.state_bytes;
    subscriptions_.subscribe(client, xid, body, fx.stream);
    if (!client.awaits_state) meters_.on_read_reply(client, op, body, fx.stream.state_bytes - state_bytes_before);
    ledger_.on_state(fx.stream.state_bytes - state_bytes_before);
    return true;
  }
  if (op == zk::op::unsubscribe) {
    subscriptions_.unsubscribe(client, xid, body, fx.stream);
    return true;
  }
  // An actor client may be newer than this node. It keeps its connection, so that it can do without the operation.
  connections_.send_status(client, xid, replica_.zxid(), zk::err::unimplemented, after_reply::keep_open, fx);
  return true;
}

}  // namespace troupe::commit
