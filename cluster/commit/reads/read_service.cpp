#include "cluster/commit/reads/read_service.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "base/hex.hpp"
#include "base/work.hpp"
#include "cluster/commit/call_context.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/commit/reads/reads.hpp"
#include "cluster/extension/chroot_context.hpp"
#include "cluster/extension/form.hpp"

namespace troupe::commit {

void read_service::fit_to_free_memory(std::size_t free_bytes) {
  reply_limit_bytes_ = flow::max_reply_bytes(free_bytes);
  subscriptions_.limit_states(reply_limit_bytes_);
}

bool read_service::is_read_only(const call_request& call) const {
  const auto* type = types_ ? types_->known.find(call.name, call.version, call.form) : nullptr;
  return type && type->about.read_only;
}

std::uint64_t read_service::estimate_work(zk::op op, std::string_view body) const {
  constexpr std::uint64_t of_any_read = 4;
  if (op == zk::op::get_children || op == zk::op::get_children2) {
    const auto* parent = replica_.db().find(jute::reader(body).ustring());
    return of_any_read + (parent ? replica_.db().child_count(*parent) / 2 : 0);
  }
  return of_any_read + body.size() / 16;
}

bool read_service::has_open_ended_reply(const connection& client, zk::op op, std::string_view body) const {
  if (op == zk::op::filtered_list || op == zk::op::list_with_stat_and_data || op == zk::op::list_recursive) return true;
  if (op == zk::op::get_ephemerals || op == zk::op::multi_read || op == zk::op::subscribe) return true;
  if (op == zk::op::create_container) op = zk::op::create2;  // as in the router
  return is_call(client, op, body) && is_read_only(decode_call(op, body));
}

std::optional<std::size_t> read_service::measure_small_reply(const connection& client, zk::op op,
                                                             std::string_view body) {
  if (about(op).by != service::read || is_call(client, op, body)) return std::nullopt;
  std::vector<std::string> refusals;
  reader_of_znodes reader{client.id, *client.creds, client.session, replica_.configured_members()};
  reader.list_limit_bytes = flow::pool_sizes{}.reserve_bytes;
  reader.multi_read_limit_bytes = reader.list_limit_bytes;
  reader.warnings = &refusals;
  reader.is_clickhouse = client.is_clickhouse;
  if (settings_.clickhouse_keeper) reader.keeper = &keeper_.at_level(replica_.db().level());
  stream_batch trial;
  answer_read(replica_.db(), reader, 0, op, body, trial);
  if (!refusals.empty() || error_in_reply(trial.bytes) == zk::err::quota_exceeded) return std::nullopt;
  return trial.bytes.size();
}

std::size_t read_service::estimate_reply_bytes(const connection& client, zk::op op, std::string_view body) const {
  constexpr std::size_t header_and_stat_bytes = 88;
  const bool lists = op == zk::op::get_children || op == zk::op::get_children2;
  if (!has_measurable_reply(op)) return header_and_stat_bytes;
  // The writes before the read may create or enlarge the znode.
  const auto bytes = header_and_stat_bytes + (client.queue.empty() ? 0 : client.largest_write_bytes);
  const auto& db = replica_.db();
  const auto* node = db.find(jute::reader(body).ustring());
  if (!node) return bytes;
  if (op == zk::op::get_data) return bytes + db.data_of(*node).size();
  if (lists) return bytes + bytes_of_children(db, *node);
  std::string encoded;
  jute::writer out(encoded);
  if (const auto& acl = db.acl_of(*node)) zk::write(out, static_cast<const zk::acl_list&>(*acl));
  count_work(work_of_bytes(encoded.size()));
  return bytes + encoded.size();
}

void read_service::reserve_reply(connection& client, waiting& read) {
  const auto bytes = std::min(estimate_reply_bytes(client, read.op, read.bytes), settings_.max_step_bytes);
  read.expected_bytes = static_cast<std::uint32_t>(bytes);
  ledger_.set_expected(client.replies, client.replies.expected_bytes + bytes);
  auto& accounts = meters_.accounts;
  if (accounts.empty()) return;
  const auto& tenants = accounts.tenants_of(client, read.op, read.bytes);
  if (!accounts.limits_bytes(tenants)) return;
  accounts.take(tenants, 0, bytes);
  read.reserved_bytes = read.expected_bytes;
}

void read_service::cancel_reservation(connection& client, const waiting& read) {
  ledger_.set_expected(client.replies, client.replies.expected_bytes - read.expected_bytes);
  if (read.reserved_bytes != 0) meters_.accounts.refund(client, read.op, read.bytes, read.reserved_bytes);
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
    fx.log.emplace_back(
        "closed a client's connection: too many large replies wait behind one write; send fewer reads at once");
    connections_.close(client, fx);
    return false;
  }
  const auto reply_begin = fx.stream.bytes.size();
  flow::body_ref shared;
  if (is_call(client, op, body)) {
    answer_call(client, *creds, xid, op, body, fx.stream);
  } else if (about(op).by == service::read) {
    if (op == zk::op::add_watch || op == zk::op::set_watches2) connections_.mark_persistent_watcher(client);
    reader_of_znodes reader{client.id, *creds, client.session, replica_.configured_members()};
    reader.traffic = &replica_.traffic();
    reader.multi_read_limit_bytes = std::min({max_multi_read_bytes, settings_.max_step_bytes, reply_limit_bytes_});
    reader.list_limit_bytes = reply_limit_bytes_;
    reader.warnings = &fx.log;
    if (settings_.clickhouse_keeper) {
      if (op == zk::op::get_data && is_keeper_path(jute::reader(body).ustring())) client.is_clickhouse = true;
      reader.keeper = &keeper_.at_level(replica_.db().level());
      reader.is_clickhouse = client.is_clickhouse;
    }
    reader.ledger = &ledger_;
    const auto warnings = fx.log.size();
    const auto items = fx.stream.items.size();
    shared = answer_read(replica_.db(), reader, xid, op, body, fx.stream);
    if (fx.log.size() != warnings) ++fx.memory_refusals;
    if (op == zk::op::multi_read && !client.takes_limit_errors() &&
        error_in_reply(std::string_view(fx.stream.bytes).substr(reply_begin)) == zk::err::quota_exceeded) {
      // ZooKeeper's client drops the connection over a reply that is too large, and only then do applications split the batch.
      fx.stream.items.resize(items);
      fx.stream.bytes.resize(reply_begin);
      fx.log.resize(warnings);
      fx.log.push_back("closed the connection of session " + to_hex(client.session) +
                       ": the reply to its multiRead exceeds " + std::to_string(reader.multi_read_limit_bytes >> 20) +
                       " MiB, the limit at the present free memory; read fewer znodes at once");
      connections_.close(client, fx);
      return false;
    }
  } else {
    return answer_other(client, xid, op, body, fx);
  }
  const auto bytes = finish_reply(client, reply_begin, std::move(shared), fx.stream);
  meters_.on_read_reply(client, op, body, bytes);
  if (audit_.enabled() && error_in_reply(std::string_view(fx.stream.bytes).substr(reply_begin)) == zk::err::no_auth)
    audit_.record_refusal(client, creds, op, body, zk::err::no_auth, fx);
  count_work(1 + work_of_bytes(bytes));
  return true;
}

void read_service::answer_call(const connection& client, const tree::credentials& creds, std::int32_t xid, zk::op op,
                               std::string_view body, stream_batch& stream) {
  const auto call = decode_call(op, body);
  const auto* type = types_->known.find(call.name, call.version, call.form);
  reading_context context({client.session, creds}, clock_.wall_ms(), type->about, replica_.db(),
                          replica_.child_names());
  extension::chroot_context below_chroot(context, call.chroot);
  const auto result = types_->how->run(*type, call.request, below_chroot);
  const call_reply_form form{op, std::string(call.path), extension::is_text(call.request)};
  append_reply(stream, client.id, false, [&](jute::writer& out) {
    write_call_outcome(out, xid, replica_.zxid(), form, result.error, result.text);
  });
}

bool read_service::answer_other(connection& client, std::int32_t xid, zk::op op, std::string_view body, effects& fx) {
  if (!on_actor_port(client.id)) {  // as in ZooKeeper, an unknown opcode closes the connection
    connections_.send_status(client, xid, replica_.zxid(), zk::err::unimplemented, after_reply::close, fx);
    return false;
  }
  if (op == zk::op::subscribe) {
    const auto state_bytes_before = fx.stream.state_bytes;
    if (subscriptions_.subscribe(client, xid, body, fx.stream)) {
      meters_.on_read_reply(client, op, body, fx.stream.state_bytes - state_bytes_before);
      ledger_.on_state(fx.stream.state_bytes - state_bytes_before);
      return true;
    }
    connections_.close(client, fx);
    return false;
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
