#include "cluster/commit/pipeline/request_router.hpp"

#include <string>
#include <utility>

#include "cluster/commit/call.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/extension/form.hpp"

namespace troupe::commit {

void request_router::on_frame(connection& client, std::string_view frame, effects& fx) {
  switch (client.phase) {
    case connection::state::fresh:
      if (service_.awaits_leader) return defer(client, frame, fx);
      return to_.opener.on_connect_request(client, frame, fx);
    case connection::state::connecting:
      return defer(client, frame, fx);
    case connection::state::closing:
      return;
    case connection::state::open:
      break;
  }
  sessions_.touch(client);
  jute::reader in(frame);
  const auto xid = in.i32();
  const auto op = static_cast<zk::op>(in.i32());
  if (!in.ok()) return connections_.close(client, fx);
  if (service_.awaits_leader && op != zk::op::ping) return defer(client, frame, fx);
  on_request(client, xid, op, in.rest(), fx);
}

void request_router::on_request(connection& client, std::int32_t xid, zk::op op, std::string_view body, effects& fx) {
  if (op == zk::op::auth) return to_.authentication.on_auth(client, xid, body, fx);
  if (op == zk::op::sasl) return to_.authentication.on_sasl(client, xid, body, fx);
  if (!to_.authentication.is_authenticated(client)) {
    audit_.record_refusal(client, client.creds, op, body, not_authenticated, fx);
    return connections_.send_status(client, xid, replica_.zxid(), not_authenticated, after_reply::close, fx);
  }
  if (op == zk::op::ping)  // may overtake other replies, because clients match it by its xid
    return connections_.send_status(client, zk::xid_ping, replica_.zxid(), zk::err::ok, after_reply::keep_open, fx);
  if (op == zk::op::close_session && client.has_local_session) {
    client.phase = connection::state::closing;
    return to_.replies.serve_locally(client, xid, op, {}, fx);
  }
  if (op == zk::op::create_container) op = zk::op::create2;  // the same reply; the flags say that it is a container
  if (is_call(client, op, body)) return on_call(client, xid, op, body, fx);
  if (op == zk::op::ask && on_actor_port(client.id)) return to_.questions.ask(client, xid, body, fx);
  if (is_for_leader(about(op).by)) return on_write(client, {waiting::kind::write, op, xid, {}}, body, fx);
  to_.replies.serve_locally(client, xid, op, body, fx);
}

void request_router::on_call(connection& client, std::int32_t xid, zk::op op, std::string_view body, effects& fx) {
  const auto call = decode_call(op, body);
  if (to_.reads.is_read_only(call)) return to_.replies.serve_locally(client, xid, op, body, fx);
  // Malformed calls and unknown types go to the leader too, which may know more types than this node.
  waiting request{waiting::kind::write, op, xid, std::string(call.path), extension::is_text(call.request)};
  if (op != zk::op::call && request.bytes.empty()) request.bytes = call_root;
  on_write(client, std::move(request), body, fx);
}

void request_router::on_write(connection& client, waiting&& request, std::string_view body, effects& fx) {
  if (service_.read_only)
    return connections_.send_status(client, request.xid, replica_.zxid(), zk::err::not_read_only,
                                    after_reply::keep_open, fx);
  if (client.has_local_session) {
    const auto upgrade = to_.opener.upgrade_if_needed(client, request.op, body, fx);
    if (upgrade == session_opener::upgrade_result::connection_closed) return;
    if (upgrade == session_opener::upgrade_result::forbidden)
      return to_.replies.reject(client, request.xid, replica_.zxid(), ephemeral_on_local_session, fx);
  }
  to_.writes.submit(client, std::move(request), body, fx);
}

void request_router::defer(connection& client, std::string_view frame, effects& fx) {
  client.deferred_bytes += frame.size();
  if (client.deferred_frames.size() == max_waiting_requests || client.deferred_bytes > max_waiting_bytes)
    return connections_.close(client, fx);
  client.deferred_frames.emplace_back(frame);
}

void request_router::resume(connection& client, effects& fx) {
  const auto id = client.id;
  const auto frames = std::exchange(client.deferred_frames, {});
  client.deferred_bytes = 0;
  for (const auto& frame : frames) {
    auto* still_open = connections_.find(id);  // each frame may close the connection
    if (!still_open) return;
    on_frame(*still_open, frame, fx);
  }
}

}  // namespace troupe::commit
