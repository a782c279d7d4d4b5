#include "cluster/commit/pipeline/failover.hpp"

#include <unordered_set>

#include "cluster/commit/call.hpp"

namespace troupe::commit {

namespace {

/// Actor clients wait for only this fraction of their session timeout, which is enough for an election. Recipes release
/// their locks soon after a disconnect. On a partitioned node, that must happen before the majority expires the session.
constexpr std::int32_t actor_wait_divisor = 10;

}  // namespace

void failover::on_role(role next, epoch_t epoch, bool mirrors, bool transfers, effects& fx) {
  const bool serves = next != role::looking;
  const bool begins_to_wait =
      !serves && service_.current_role != role::looking && settings_.patience_without_leader_ms > 0;
  const bool resumes = serves && service_.awaits_leader;
  if (!begins_to_wait && !resumes) disconnect_all(fx);
  if (begins_to_wait) leader_has_failed_ = !transfers;
  service_.current_role = next;
  service_.awaits_leader = begins_to_wait;
  service_.read_only = false;
  service_.mirrors = mirrors;
  role_since_ms_ = clock_.uptime_ms();
  completer_.drop_outcomes();
  writes_.restart(replica_.db(), fx);
  if (resumes) {
    resend_pending_writes(epoch != 0 && epoch == last_served_epoch_, fx);
    resume_deferred_frames(fx);
  }
  if (serves) last_served_epoch_ = epoch;
}

void failover::on_tick(effects& fx) {
  if (service_.awaits_leader) disconnect_overdue(fx);
  if (service_.current_role != role::looking || service_.awaits_leader || settings_.read_only_after_ms == 0) return;
  // A node without any transaction would show an empty tree in place of the ensemble's.
  const bool has_data = settings_.alone || replica_.zxid() != 0;
  service_.read_only =
      has_data && time_in_role_ms() >= settings_.read_only_after_ms && replica_.zxid() >= settings_.committed_at_start;
}

bool failover::admits(conn_id id) const {
  if (service_.current_role != role::looking || service_.read_only) return true;
  return (service_.awaits_leader || settings_.takes_mirror_orders) && !on_actor_port(id);
}

void failover::disconnect_all(effects& fx) {
  service_.awaits_leader = false;
  connections_.close_all(fx);
  sessions_.clear_touched();
  pending_.drop_all();
}

void failover::disconnect_overdue(effects& fx) {
  const auto waited_ms = time_in_role_ms();
  if (waited_ms >= settings_.patience_without_leader_ms) return disconnect_all(fx);
  const auto is_overdue = [&](const connection& client) {
    return on_actor_port(client.id) && waited_ms >= sessions_.timeout_ms_of(client) / actor_wait_divisor;
  };
  for (const auto id : connections_.ids_where(is_overdue)) connections_.close(*connections_.find(id), fx);
}

void failover::resend_pending_writes(bool same_leader, effects& fx) {
  std::unordered_set<conn_id> interrupted;
  pending_.for_each([&](std::uint64_t id, const pending_requests::entry& entry) {
    auto* client = connections_.find(entry.conn);
    if (!client || interrupted.contains(entry.conn)) {
      pending_.settle(id);
      return;
    }
    const auto& request = *client->queue.find(entry.number);
    if (request.op == zk::op::ask && request.request.empty())
      return;  // not forwarded: an actor of this node answers it
    // A later request of this connection has committed, so the old leader handled this one too. It left no transaction,
    // and its outcome was lost with that leader.
    const bool outcome_lost = entry.number < client->last_committed_request;
    // With the same leader, this node had lost contact but the leader kept its quorum. The leader may still commit the
    // forwarded request, so resending could apply the write twice.
    if (same_leader || outcome_lost || !is_certainly_connected(*client)) {
      pending_.settle(id);
      return connections_.close(*client, fx);
    }
    if (!may_run_again(request)) {
      pending_.settle(id);
      // ZooKeeper's clients have no code for "not applied".
      if (request.op != zk::op::call) return connections_.close(*client, fx);
      interrupted.insert(entry.conn);
      return completer_.on_interrupted_call(*client, entry.number, fx);
    }
    const bool was_local = client->has_local_session || entry.number < client->upgrade_request;
    writes_.resend(*client, id, was_local ? session_id{0} : client->session, request, fx);
  });
}

/// An actor may have acted on a question. A call of a plug-in may be what ended the last leader, and would end the next one too.
bool failover::may_run_again(const waiting& request) const {
  if (request.op == zk::op::ask) return false;
  if (!leader_has_failed_ || (request.op != zk::op::call && !calls(request.op, request.request))) return true;
  return decode_call(request.op, request.request).name.starts_with("troupe.");
}

/// A client pings after a third of its timeout, and leaves a node that was silent for two thirds. A node that was paused
/// may not have noticed yet that the client left.
bool failover::is_certainly_connected(const connection& client) const {
  const auto silent_ms = clock_.uptime_ms() - client.last_heard_ms;
  return client.last_heard_ms > clock_.resumed_ms() && silent_ms <= sessions_.timeout_ms_of(client) / 3;
}

void failover::resume_deferred_frames(effects& fx) {
  const auto can_resume = [](const connection& client) {
    return client.phase != connection::state::connecting && !client.deferred_frames.empty();
  };
  for (const auto id : connections_.ids_where(can_resume))
    if (auto* client = connections_.find(id)) router_.resume(*client, fx);
}

}  // namespace troupe::commit
