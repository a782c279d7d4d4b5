#pragma once
/// Changes of role. A node that loses its leader keeps its clients for a while, because an election takes only some
/// hundred milliseconds and a disconnected client cannot know what became of its writes.
///
/// The node does know. A write that the old leader committed is in the new leader's history. It is delivered before the
/// new role, and answered like any write. A write that is not in that history can never commit, so it is resent to the
/// new leader, in its order. The call of a plug-in is not resent, and the library learns that it was not applied.
///
/// A write is resent only if its client is certainly still connected. A client that has moved to another node must not
/// find an old write applied after its newer ones.

#include <cstdint>

#include "cluster/commit/pipeline/service_state.hpp"
#include "cluster/commit/pipeline/write_completer.hpp"
#include "cluster/commit/pipeline/write_submitter.hpp"

namespace troupe::commit {

class failover {
 public:
  failover(const settings& config, service_state& service, const node_clock& clock, const replica& state,
           connection_table& connections, session_table& sessions, pending_requests& pending, write_submitter& writes,
           write_completer& completer, request_router& router)
      : settings_(config),
        service_(service),
        clock_(clock),
        replica_(state),
        connections_(connections),
        sessions_(sessions),
        pending_(pending),
        writes_(writes),
        completer_(completer),
        router_(router) {}

  /// As commit_processor::on_role.
  void on_role(role, epoch_t, bool mirrors, bool transfers, effects&);
  /// Ends the wait for a leader at its timeout, and starts read-only mode.
  void on_tick(effects&);
  /// Whether a new connection may stay.
  bool admits(conn_id) const;
  /// Stops waiting for a leader. The clients try other nodes.
  void disconnect_all(effects&);

 private:
  std::int64_t time_in_role_ms() const { return clock_.uptime_ms() - role_since_ms_; }
  void disconnect_overdue(effects&);
  void resend_pending_writes(bool same_leader, effects&);
  bool may_run_again(const waiting&) const;
  bool is_certainly_connected(const connection&) const;
  void resume_deferred_frames(effects&);

  const settings& settings_;
  service_state& service_;
  const node_clock& clock_;
  const replica& replica_;
  connection_table& connections_;
  session_table& sessions_;
  pending_requests& pending_;
  write_submitter& writes_;
  write_completer& completer_;
  request_router& router_;
  bool leader_has_failed_ = false;  ///< the last one, as opposed to a transfer of leadership
  epoch_t last_served_epoch_ = 0;
  std::int64_t role_since_ms_ = 0;  ///< uptime
};

}  // namespace troupe::commit
