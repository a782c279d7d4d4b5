#include "cluster/commit/pipeline/request_router.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/commit/ask_by_create.hpp"
#include "cluster/commit/call.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/extension/form.hpp"
#include "schema/linearizable_reads.hpp"

namespace troupe::commit {

namespace {

/// So many connections get a turn in one step, if their requests are small enough.
constexpr std::uint64_t turns_per_step = 16;
/// The reads that wait behind one write may take this fraction of a step, because they are answered in the step that applies it.
constexpr std::uint64_t queued_reads_divisor = 4;
/// Those behind all writes of one connection may take so many steps, because later transactions wait for them.
constexpr std::uint64_t queued_reads_steps = 2;
/// A question waits in its connection while so many requests are open there, so that a long pipeline does not use up its deadline.
constexpr std::size_t max_requests_before_question = 64;

bool is_request_of(zk::op op, std::string_view frame) {
  jute::reader in(frame);
  in.i32();  // xid
  return static_cast<zk::op>(in.i32()) == op && in.ok();
}

/// The other local requests concern only the connection's watches and identities.
bool reads_tree(zk::op op) {
  return about(op).by == service::read && op != zk::op::who_am_i && op != zk::op::set_watches &&
         op != zk::op::set_watches2 && op != zk::op::add_watch && op != zk::op::check_watches &&
         op != zk::op::remove_watches;
}

/// An actor answers in its own time, so a read behind an `ask` would see the later writes of its own connection.
/// The end of the session does not wait, because the client gives it little time.
bool would_overtake_read(const connection& client, std::string_view frame) {
  if (client.queue.front_number() >= client.end_of_reads_behind_questions) return false;
  jute::reader in(frame);
  in.i32();  // xid
  const auto op = static_cast<zk::op>(in.i32());
  return op != zk::op::ask && op != zk::op::ping && op != zk::op::close_session && about(op).by != service::read;
}

/// An actor must have seen the earlier writes of the connection when it answers.
bool delays_question(connection& client, std::string_view frame) {
  if (client.queue.empty()) return false;
  jute::reader in(frame);
  in.i32();  // xid
  const auto op = static_cast<zk::op>(in.i32());
  if (op != zk::op::ask && !is_ask_by_create(op, in.rest())) return false;
  if (client.queue.size() >= max_requests_before_question) return true;
  // The writes before the last question have been answered.
  const auto first = std::max(client.queue.front_number(), client.end_of_questions);
  for (auto number = first; const auto* earlier = client.queue.find(number); ++number)
    if (earlier->what == waiting::kind::write) return true;
  return false;
}

/// The end of the session may overtake, so that its locks are released.
bool would_overtake_refused_write(const connection& client, std::string_view frame) {
  if (!client.has_refused_write()) return false;
  jute::reader in(frame);
  in.i32();  // xid
  const auto op = static_cast<zk::op>(in.i32());
  return op != zk::op::ping && op != zk::op::close_session;
}

bool would_exceed_step(const connection& client, std::string_view frame, const work_budget& budget) {
  const auto work = std::min(client.read_work_behind_last_write, client.queued_read_work);
  if (work <= budget.units() / queued_reads_divisor) return false;
  jute::reader in(frame);
  in.i32();  // xid
  const auto op = static_cast<zk::op>(in.i32());
  return !is_for_leader(about(op).by) || is_call(client, op, in.rest());
}

}  // namespace

bool request_router::is_blocked(const connection& client) const {
  return service_.awaits_leader || client.phase == connection::state::connecting || client.awaits_kerberos ||
         client.is_held || client.awaits_cancel || client.awaits_memory || client.awaits_state ||
         client.queued_read_work / queued_reads_steps > budget_.units();
}

bool request_router::is_linearizable_read(const connection& client, zk::op op, std::string_view body) const {
  if (!to_.barrier.applies_to(client)) return false;
  if (op == zk::op::create_container) op = zk::op::create2;  // as in on_request
  return is_call(client, op, body) ? to_.reads.is_read_only(decode_call(op, body)) : reads_tree(op);
}

/// A client that has seen a write at its former node would be turned away, even by the leader, just before the commit arrives.
bool request_router::hold_connect_request(connection& client, std::string_view frame) {
  const auto request = decode_connect(frame, on_actor_port(client.id));
  if (!request || request->last_zxid_seen <= replica_.zxid()) return false;
  if (!to_.proposals.hold_until(client, request->last_zxid_seen)) return false;
  if (sessions_.may_resume(client, request->session, request->password)) sessions_.touch(request->session);
  return true;
}

bool request_router::hold_read(connection& client, std::string_view frame, frame_arrival arrival) {
  if (client.phase == connection::state::fresh) return hold_connect_request(client, frame);
  // The reply to the earlier request schedules the connection.
  if (would_overtake_read(client, frame) || would_overtake_refused_write(client, frame)) return true;
  if (delays_question(client, frame) || would_exceed_step(client, frame, budget_)) return true;
  if (!client.queue.empty() && (to_.reads.calls_plugin(client, frame) || is_request_of(zk::op::subscribe, frame)))
    return true;
  // A read behind a write of its own connection waits for a commit anyway. Holding it would stall the writes after it.
  const bool may_await_proposal = to_.proposals.is_pending(arrival.last_proposed) && client.queue.empty();
  if (!may_await_proposal && !to_.barrier.applies_to(client)) return false;
  if (client.phase != connection::state::open || !to_.authentication.is_authenticated(client)) return false;
  jute::reader in(frame);
  in.i32();  // xid
  const auto op = static_cast<zk::op>(in.i32());
  if (!in.ok()) return false;
  const auto body = in.rest();
  if (is_linearizable_read(client, op, body))
    return to_.barrier.refusal() == zk::err::ok && to_.barrier.hold(client, arrival.round);
  return may_await_proposal && reads_tree(op) && to_.proposals.hold(client, op, body, arrival.last_proposed);
}

void request_router::refuse_linearizable_read(connection& client, std::int32_t xid, effects& fx) {
  if (service_.mirrors)
    fx.log.emplace_back("refused a linearizable read (UNIMPLEMENTED): not available until the cut-over from ZooKeeper");
  to_.replies.reject(client, xid, replica_.zxid(), to_.barrier.refusal(), fx);
}

void request_router::on_frame(connection& client, std::string_view frame, effects& fx) {
  const bool overtakes = !client.deferred_frames.empty();
  if (client.phase == connection::state::closing) return;
  if (client.phase == connection::state::fresh && to_.returning.take_order(client, frame, fx)) return;
  const bool calls_plugin =
      !overtakes && client.phase == connection::state::open && to_.reads.calls_plugin(client, frame);
  has_new_calls_ = has_new_calls_ || calls_plugin;
  if (!overtakes && !calls_plugin && !budget_.is_spent() && !is_blocked(client) && !hold_write(client, frame, fx) &&
      !hold_read(client, frame, arrival_now()) && !to_.memory.hold(client, frame, fx)) {
    const auto verdict = to_.tenants.admit(client, frame, fx);
    if (verdict == throttle::verdict::pass) return route(client, frame, fx);
    if (verdict == throttle::verdict::closed) return;
  }
  if (client.phase == connection::state::fresh && !overtakes && to_.authentication.take_mirror_order(client, frame, fx))
    return;  // it does not wait for a leader
  if (client.phase != connection::state::open) return defer(client, frame, fx);
  sessions_.touch(client);
  if (client.awaits_cancel && is_request_of(zk::op::close_session, frame)) return connections_.close(client, fx);
  // The credentials that a ping needs may be among the deferred frames.
  if (!is_request_of(zk::op::ping, frame) || !to_.authentication.is_authenticated(client))
    return defer(client, frame, fx);
  const auto zxid = overtakes ? zxid_of_overtaking_ping : replica_.zxid();
  connections_.send_status(client, zk::xid_ping, zxid, zk::err::ok, after_reply::keep_open, fx);
}

void request_router::route(connection& client, std::string_view frame, effects& fx) {
  count_work(1);
  if (client.phase == connection::state::closing) return;
  if (client.phase == connection::state::fresh) {
    if (!to_.authentication.take_mirror_order(client, frame, fx)) to_.opener.on_connect_request(client, frame, fx);
    return;
  }
  sessions_.touch(client);
  jute::reader in(frame);
  const auto xid = in.i32();
  const auto op = static_cast<zk::op>(in.i32());
  if (!in.ok()) return connections_.close(client, fx);
  if (client.first_xid == 0 && xid > 0) client.first_xid = xid;
  on_request(client, xid, op, in.rest(), fx);
}

void request_router::on_request(connection& client, std::int32_t xid, zk::op op, std::string_view body, effects& fx) {
  if (op == zk::op::auth) return to_.authentication.on_auth(client, xid, body, fx);
  if (op == zk::op::sasl) return to_.authentication.on_sasl(client, xid, body, fx);
  const bool needs_no_login = client.is_of_http_port && (op == zk::op::ping || op == zk::op::close_session);
  if (!needs_no_login && !to_.authentication.is_authenticated(client)) {
    audit_.record_refusal(client, client.creds, op, body, not_authenticated, fx);
    const auto then = client.is_of_http_port ? after_reply::keep_open : after_reply::close;
    return connections_.send_status(client, xid, replica_.zxid(), not_authenticated, then, fx);
  }
  if (op == zk::op::ping)  // may overtake other replies, because clients match it by its xid
    return connections_.send_status(client, zk::xid_ping, replica_.zxid(), zk::err::ok, after_reply::keep_open, fx);
  if (op == zk::op::close_session && client.has_local_session) {
    client.phase = connection::state::closing;
    return to_.replies.serve_locally(client, xid, op, {}, fx);
  }
  if (op == zk::op::create_container) op = zk::op::create2;  // the same reply; the flags say that it is a container
  if (to_.barrier.refusal() != zk::err::ok) {
    const bool is_confirmed_sync = op == zk::op::sync && jute::reader(body).ustring() == confirmed_sync_path;
    if (is_confirmed_sync || is_linearizable_read(client, op, body)) return refuse_linearizable_read(client, xid, fx);
  }
  if (is_call(client, op, body)) return on_call(client, xid, op, body, fx);
  if (op == zk::op::ask && on_actor_port(client.id))
    return on_ask(client, {waiting::kind::write, op, xid, {}}, body, fx);
  if (is_ask_by_create(op, body)) {
    auto ask = decode_ask_by_create(xid, op, body);
    if (ask.error != zk::err::ok) return to_.replies.reject(client, xid, replica_.zxid(), ask.error, fx);
    return on_ask(client, std::move(ask.request), ask.body, fx);
  }
  const bool is_lone_check = op == zk::op::check && client.is_clickhouse;
  const bool settles = op == zk::op::settle && on_actor_port(client.id);
  if (is_for_leader(about(op).by) || is_lone_check || settles)
    return on_write(client, {waiting::kind::write, op, xid, {}}, body, fx);
  to_.replies.serve_locally(client, xid, op, body, fx);
}

void request_router::on_ask(connection& client, waiting&& request, std::string_view body, effects& fx) {
  client.end_of_questions = client.queue.front_number() + client.queue.size() + 1;
  to_.questions.ask(client, std::move(request), body, fx);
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
  if (request.op == zk::op::reconfig && !to_.authentication.may_reconfigure(client))
    return to_.replies.reject(client, request.xid, replica_.zxid(), reconfig_disabled, fx);
  if (client.has_local_session) {
    const auto upgrade = to_.opener.upgrade_if_needed(client, request.op, body, fx);
    if (upgrade == session_opener::upgrade_result::connection_closed) return;
    if (upgrade == session_opener::upgrade_result::forbidden)
      return to_.replies.reject(client, request.xid, replica_.zxid(), ephemeral_on_local_session, fx);
  }
  to_.writes.submit(client, std::move(request), body, fx);
}

void request_router::defer(connection& client, std::string_view frame, effects& fx) {
  if (!connections_.require_room(client, frame.size(), fx)) return;
  client.deferred_bytes += frame.size();
  client.deferred_frames.push_back({std::string(frame), arrival_now()});
  if (client.is_throttled) return to_.tenants.count_delay(client, frame);
  if (!is_blocked(client)) connections_.schedule(client);
}

bool request_router::may_route_first(connection& client, effects& fx) {
  const auto& first = client.deferred_frames.front();
  return !is_blocked(client) && !hold_write(client, first.bytes, fx) &&
         !hold_read(client, first.bytes, first.arrival) && !to_.memory.hold(client, first.bytes, fx);
}

void request_router::route_first(connection& client, effects& fx) {
  const auto only_step = [&] {
    route_deferred(client, fx);
    return false;
  };
  to_.reads.run_with_calls(only_step, fx);
}

void request_router::route_deferred(connection& client, effects& fx) {
  const auto frame = std::move(client.deferred_frames.front().bytes);
  client.deferred_frames.pop_front();
  client.deferred_bytes -= frame.size();
  route(client, frame, fx);
}

bool request_router::route_next(conn_id id, std::uint64_t work_before, effects& fx) {
  auto* client = connections_.find(id);  // Each frame may close the connection.
  if (!client) return false;
  if (client->is_throttled) {
    to_.tenants.on_resumed(id);
    return false;
  }
  if (client->deferred_frames.empty() || is_blocked(*client)) return false;
  const bool had_its_turn = work_done() - work_before > budget_.units() / turns_per_step;
  if (had_its_turn || budget_.is_spent()) {
    connections_.schedule(*client);
    return false;
  }
  if (!may_route_first(*client, fx)) return false;
  if (to_.tenants.admit(*client, client->deferred_frames.front().bytes, fx) != throttle::verdict::pass) return false;
  route_deferred(*client, fx);
  return true;
}

void request_router::resume(connection& client, effects& fx) {
  to_.reads.run_with_calls([&, id = client.id, work_before = work_done()] { return route_next(id, work_before, fx); },
                           fx);
}

void request_router::resume_waiting_for_memory(effects& fx) {
  while (to_.memory.is_turn_due() && !budget_.is_spent())
    if (auto* client = to_.memory.take_first(fx)) resume(*client, fx);
}

void request_router::resume_scheduled(effects& fx) {
  resume_waiting_for_memory(fx);
  has_new_calls_ = false;
  conn_id current = 0;
  std::uint64_t work_before = 0;
  const auto step = [&] {
    if (current != 0 && route_next(current, work_before, fx)) return true;
    if (!connections_.any_scheduled() || budget_.is_spent()) return false;
    const auto* next = connections_.take_scheduled();
    current = next ? next->id : 0;
    work_before = work_done();
    return true;
  };
  to_.reads.run_with_calls(step, fx);
  if (to_.tenants.is_round_due()) to_.tenants.run_round(*this, fx);
}

}  // namespace troupe::commit
