#pragma once
/// Brings writes to the leader's preparation: by forwarding on a follower, directly on the leader. On the leader, writes
/// wait in the write scheduler while too many transactions are pending. Calls of plug-ins always pass through it, so that
/// those of one event run as one batch.

#include <cstdint>
#include <string_view>

#include "cluster/commit/clients/connection_table.hpp"
#include "cluster/commit/pipeline/node_clock.hpp"
#include "cluster/commit/pipeline/service_state.hpp"
#include "cluster/commit/pipeline/write_scheduler.hpp"
#include "cluster/commit/preparation.hpp"

namespace troupe::commit {

class write_submitter {
 public:
  write_submitter(const settings& config, const service_state& service, const node_clock& clock,
                  connection_table& connections, pending_requests& pending, preparation& preparer)
      : settings_(config),
        service_(service),
        clock_(clock),
        connections_(connections),
        pending_(pending),
        preparation_(preparer),
        backlog_(config.write_window_bytes, config.max_queued_write_bytes) {}

  /// Queues the write on its connection and sends it to the leader. False if the queue is full: the connection is closed.
  bool submit(connection&, waiting&& request, std::string_view body, effects&);
  /// Sends a sync that belongs to no connection, and returns its id. It is not resent to a new leader.
  std::uint64_t submit_own_sync(effects&);
  /// The same for any request.
  std::uint64_t submit_own(zk::op, std::string_view body, effects&);
  /// Sends a queued write to the leader again.
  void resend(const connection&, std::uint64_t id, session_id, const waiting& request, effects&);
  /// Leading: a follower has forwarded a write.
  void on_forwarded(node_id origin, const forwarded_request& request, effects& fx) {
    prepare(view_of(origin, request), request.creds, fx);
  }
  /// Prepares the writes of the backlog for which there is room by now.
  void drain_backlog(effects&);
  /// Whether a call has joined the backlog since the last `drain_backlog`.
  bool has_new_calls() const { return has_new_calls_; }
  void on_tick() { backlog_.on_tick(clock_.uptime_ms(), load()); }
  std::size_t queued() const { return backlog_.size(); }
  /// Leading: the number of transactions that are proposed, but not yet applied.
  std::uint64_t pending_transactions() const { return preparation_.pending().pending(); }
  /// After a change of role. Drops all that was meant for the former leader, and starts or stops the preparation.
  void restart(const tree::database&, effects&);

 private:
  pipeline_id pipeline_of(const connection&) const;
  void send_to_leader(const request_view&, std::int32_t xid, const credentials_pointer&, effects&);
  void prepare(const request_view&, const credentials_pointer&, effects&);
  void prepare_now(const request_view&, effects&);
  void collect_refusals(effects&);
  pipeline_load load() const {
    const auto& pending = preparation_.pending();
    return {pending.pending_bytes(), pending.pending(), pending.applied_count(), clock_.step_us()};
  }

  const settings& settings_;
  const service_state& service_;
  const node_clock& clock_;
  connection_table& connections_;
  pending_requests& pending_;
  preparation& preparation_;
  write_scheduler backlog_;
  bool has_new_calls_ = false;
};

}  // namespace troupe::commit
