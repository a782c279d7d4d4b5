#include <algorithm>
#include <utility>

#include "cluster/commit/call.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/commit/processor.hpp"
#include "cluster/commit/reads.hpp"

namespace troupe::commit {

void commit_processor::impl::touch(connection& client) {
  client.heard_ms = uptime_ms;
  if (client.touch_round == touch_round || !client.session) return;
  client.touch_round = touch_round;
  if (!client.local) return touched.push_back(client.session);
  if (auto own = local.find(client.session); own != local.end()) own->second.heard_ms = uptime_ms;
}

void commit_processor::impl::tell(connection& client, std::int32_t xid, zk::err error, effects& fx, bool last) {
  auto begin = fx.stream.bytes.size();
  append_frame(fx.stream.bytes, [&](auto& asked) { write_reply_header(asked, xid, db->zxid(), error); });
  push_reply(fx.stream, client.id, begin, last);
  if (last) forget(client);
}

void commit_processor::impl::tell_in_turn(connection& client, std::int32_t xid, zk::err error, effects& fx) {
  if (client.queue.empty()) return tell(client, xid, error, fx);
  if (client.queue.size() >= max_waiting_requests) return close(client, fx);
  std::string frame;
  append_frame(frame, [&](auto& asked) { write_reply_header(asked, xid, db->zxid(), error); });
  client.queue.push({waiting::kind::answered, {}, xid, std::move(frame)});
}

void commit_processor::impl::heard_of(session_id s) {
  if (s && (touched.empty() || touched.back() != s)) touched.push_back(s);
}

void commit_processor::impl::keep_early(connection& client, std::string_view frame, effects& fx) {
  client.early_bytes += frame.size();
  if (client.early.size() == max_waiting_requests || client.early_bytes > max_waiting_bytes) return close(client, fx);
  client.early.emplace_back(frame);
}

void commit_processor::impl::on_frame(connection& client, std::string_view frame, std::int64_t now_ms, effects& fx) {
  switch (client.at) {
    case connection::state::fresh:
      if (between_leaders) return keep_early(client, frame, fx);
      return on_connect(client, frame, now_ms, fx);
    case connection::state::closing:
      return;
    case connection::state::connecting:
      return keep_early(client, frame, fx);
    case connection::state::open:
      break;
  }
  touch(client);
  jute::reader in(frame);
  auto xid = in.i32();
  auto op = static_cast<zk::op>(in.i32());
  if (!in.ok()) return close(client, fx);
  if (between_leaders && op != zk::op::ping) return keep_early(client, frame, fx);
  if (op == zk::op::auth) return on_auth(client, xid, in.rest(), fx);
  if (op == zk::op::sasl) return on_sasl(client, xid, in.rest(), fx);
  if (!is_authenticated(client)) {
    if (cfg.audits) note_refusal(client, client.creds, op, in.rest(), not_authenticated, fx);
    return tell(client, xid, not_authenticated, fx, true);
  }
  if (op == zk::op::ping)
    return tell(client, zk::xid_ping, zk::err::ok, fx);  // may overtake: clients match it by its xid
  if (op == zk::op::close_session && client.local) {
    client.at = connection::state::closing;
    serve(client, xid, op, {}, fx);
    return;
  }
  if (op == zk::op::create_container) op = zk::op::create2;  // answered alike, also where it is a call
  if ((op == zk::op::call && on_actor_port(client.id)) || calls(op, in.rest()))
    return on_call(client, xid, op, in.rest(), now_ms, fx);
  if (op == zk::op::ask && on_actor_port(client.id)) return ask(client, xid, in.rest(), fx);
  if (is_for_leader(about(op).by)) return submit(client, {waiting::kind::write, op, xid, {}}, in.rest(), now_ms, fx);
  serve(client, xid, op, in.rest(), fx);
}

void commit_processor::impl::submit(connection& client, waiting asked, std::string_view body, std::int64_t now_ms,
                                    effects& fx) {
  if (read_only) return tell(client, asked.xid, zk::err::not_read_only, fx);
  if (client.local) {
    const auto conn = client.id;
    if (!make_global(client, asked.op, body, now_ms, fx))
      return tell_in_turn(client, asked.xid, ephemeral_on_local_session, fx);
    if (!find(conn)) return;
  }
  if (client.queue.size() >= max_waiting_requests ||
      client.queue.bytes() + asked.bytes.size() + body.size() > max_waiting_bytes)
    return close(client, fx);
  auto op = asked.op;
  auto xid = asked.xid;
  asked.creds = client.creds;
  if (cfg.patience_without_leader_ms > 0 || cfg.audits) asked.request = body;
  if (op == zk::op::close_session) client.at = connection::state::closing;
  auto id = pending.add(client.id, client.queue.push(std::move(asked)));
  const auto session = client.local ? session_id{0} : client.session;  // the leader does not know it
  if (current == role::leading) {
    prepare({cfg.self, id, session, op, body, *client.creds}, client.creds, now_ms, fx);
  } else {
    fx.forward.push_back({id, session, xid, op, std::string(body), client.creds});
  }
}

void commit_processor::impl::prepare_now(const request_view& request, std::int64_t now_ms, effects& fx) {
  preparing.prepare(request, now_ms, fx.proposals);
  fx.level_missing = std::max(fx.level_missing, preparing.take_level_missing());
  if (auto why = preparing.take_refusal(); !why.empty()) fx.log.push_back(std::move(why));
}

void commit_processor::impl::prepare(const request_view& request, const std::shared_ptr<const tree::credentials>& creds,
                                     std::int64_t now_ms, effects& fx) {
  if (kept.empty() && preparing.has_room()) return prepare_now(request, now_ms, fx);
  kept.emplace_back(request.origin,
                    forwarded_request{request.id, request.session, 0, request.op, std::string(request.body), creds});
}

void commit_processor::impl::prepare_kept(effects& fx) {
  for (; !kept.empty() && preparing.has_room(); kept.pop_front()) {
    auto& [origin, r] = kept.front();
    prepare_now(view_of(origin, r), now_ms, fx);
  }
}

bool commit_processor::impl::serve(connection& client, std::int32_t xid, zk::op op, std::string_view body,
                                   effects& fx) {
  if (client.queue.empty()) return answer_locally(client, client.creds, xid, op, body, fx);
  if (client.queue.size() >= max_waiting_requests || client.queue.bytes() + body.size() > max_waiting_bytes) {
    close(client, fx);
    return false;
  }
  client.queue.push({waiting::kind::local, op, xid, std::string(body), false, client.creds});
  return true;
}

bool commit_processor::impl::answer_locally(connection& client, const credentials_pointer& creds, std::int32_t xid,
                                            zk::op op, std::string_view body, effects& fx) {
  if (op == zk::op::close_session) {
    end_local_session(client, xid, fx);
    return false;
  }
  const auto before = fx.stream.bytes.size();
  if (std::exchange(client.step, step) != step) client.step_bytes = 0;
  const auto most_of_one = std::min(max_step_bytes_per_connection, cfg.max_step_bytes / 2);
  if (before > cfg.max_step_bytes || client.step_bytes > most_of_one) {
    fx.log.emplace_back(
        "closed a client's connection: more replies were asked for at once than the node's memory allows");
    close(client, fx);
    return false;
  }
  const bool call = (op == zk::op::call && on_actor_port(client.id)) || calls(op, body);
  const auto by = about(op).by;
  if (call || by == service::read) {
    reader_of_znodes who{client.id, *creds, client.session};
    who.members = configured_members;
    if ((op == zk::op::add_watch || op == zk::op::set_watches2) &&
        !std::exchange(client.may_have_persistent_watch, true))
      ++persistent_watchers;
    call ? answer_call(client, *creds, xid, op, body, fx) : answer_read(*db, who, xid, op, body, fx.stream);
    if (cfg.audits && error_in_reply(std::string_view(fx.stream.bytes).substr(before)) == zk::err::no_auth)
      note_refusal(client, creds, op, body, zk::err::no_auth, fx);
    client.step_bytes += fx.stream.bytes.size() - before;
    return true;
  }
  if (on_actor_port(client.id) && op == zk::op::subscribe) return subscribe(client, xid, body, fx);
  if (on_actor_port(client.id) && op == zk::op::unsubscribe) {
    unsubscribe(client, xid, body, fx);
    return true;
  }
  // What is no request at all costs the connection, as in ZooKeeper. An actor client may be newer than we are, and its gateway has seen
  // that it sent a request: that costs an error, so that it can do without.
  const bool known = on_actor_port(client.id);
  append_frame(fx.stream.bytes,
               [&](auto& asked) { write_reply_header(asked, xid, db->zxid(), zk::err::unimplemented); });
  push_reply(fx.stream, client.id, before, !known);
  if (!known) forget(client);
  return known;
}

}  // namespace troupe::commit
