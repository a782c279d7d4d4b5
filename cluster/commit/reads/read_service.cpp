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
#include "cluster/memory_shares.hpp"

namespace troupe::commit {

void read_service::fit_to_free_memory(std::size_t free_bytes) {
  const auto two_frames = 2 * static_cast<std::size_t>(settings_.max_request);
  reply_limit_bytes_ = memory_shares::one_reply.limit(SIZE_MAX, free_bytes);
  step_limit_bytes_ = memory_shares::replies_of_step.with_least(two_frames).limit(settings_.max_step_bytes, free_bytes);
  subscriptions_.limit_states(reply_limit_bytes_);
}

bool read_service::is_read_only(const call_request& call) const {
  const auto* type = types_ ? types_->known.find(call.name, call.version, call.form) : nullptr;
  return type && type->about.read_only;
}

std::uint64_t read_service::estimate_work(const connection& client, zk::op op, std::string_view body) const {
  constexpr std::uint64_t of_any_read = 4;
  constexpr std::uint64_t unknown = 1'000'000;
  if (op == zk::op::get_children || op == zk::op::get_children2) {
    const auto* parent = replica_.db().find(jute::reader(body).ustring());
    return of_any_read + (parent ? replica_.db().child_count(*parent) / 2 : 0);
  }
  // The replies of the queued reads are built in one step, so on a full node a few large values must defer the next reads.
  if (op == zk::op::get_data && step_limit_bytes_ < settings_.max_step_bytes)
    return of_any_read + work_of_bytes(estimate_reply_bytes(client, op, body));
  if (op == zk::op::filtered_list || op == zk::op::list_with_stat_and_data || op == zk::op::list_recursive)
    return unknown;
  if (op == zk::op::get_ephemerals || op == zk::op::multi_read || op == zk::op::subscribe) return unknown;
  return is_call(client, op, body) ? unknown : of_any_read + body.size() / 16;
}

/// Reads of unknown work need no estimate: the router defers all that follows such a read until it is answered.
std::size_t read_service::estimate_reply_bytes(const connection& client, zk::op op, std::string_view body) const {
  constexpr std::size_t header_and_stat_bytes = 88;
  const bool lists = op == zk::op::get_children || op == zk::op::get_children2;
  if (!lists && op != zk::op::get_data && op != zk::op::get_acl) return header_and_stat_bytes;
  // The writes before the read may create or enlarge the znode.
  const auto bytes = header_and_stat_bytes + client.largest_write_bytes;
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

std::uint32_t read_service::reserve_limited_reply(const connection& client, zk::op op, std::string_view body) {
  auto& accounts = meters_.accounts;
  const auto& tenants = accounts.tenants_of(client, op, body);
  if (!accounts.limits_bytes(tenants)) return 0;
  const auto bytes = std::min(estimate_reply_bytes(client, op, body), settings_.max_step_bytes);
  accounts.take(tenants, 0, bytes);
  return static_cast<std::uint32_t>(bytes);
}

bool read_service::has_budget(connection& client, const stream_batch& stream) const {
  if (std::exchange(client.step, step_) != step_) client.step_bytes = 0;
  const auto max_per_connection = std::min(max_step_bytes_per_connection, step_limit_bytes_ / 2);
  return stream.bytes.size() <= step_limit_bytes_ && client.step_bytes <= max_per_connection;
}

bool read_service::answer(connection& client, const credentials_pointer& creds, std::int32_t xid, zk::op op,
                          std::string_view body, effects& fx) {
  if (op == zk::op::close_session) {  // of a local session; the leader closes all others
    sessions_.erase_local(client.session);
    connections_.send_status(client, xid, replica_.zxid(), zk::err::ok, after_reply::close, fx);
    return false;
  }
  if (!has_budget(client, fx.stream)) {
    fx.log.emplace_back(
        "closed a client's connection: its pending replies exceed the node's memory limit; send fewer reads at once, "
        "or raise `memory`");
    connections_.close(client, fx);
    return false;
  }
  const auto reply_begin = fx.stream.bytes.size();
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
    answer_read(replica_.db(), reader, xid, op, body, fx.stream);
  } else {
    return answer_other(client, xid, op, body, fx);
  }
  meters_.on_read_reply(client, op, body, fx.stream.bytes.size() - reply_begin);
  if (audit_.enabled() && error_in_reply(std::string_view(fx.stream.bytes).substr(reply_begin)) == zk::err::no_auth)
    audit_.record_refusal(client, creds, op, body, zk::err::no_auth, fx);
  count_work(1 + work_of_bytes(fx.stream.bytes.size() - reply_begin));
  client.step_bytes += fx.stream.bytes.size() - reply_begin;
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
