#pragma once
/// The writes of ZooKeeper's clients that the leader has refused for lack of disk space or memory.
///
/// Applications know no error for that, because ZooKeeper exits instead. So such a write gets no reply, and is sent to the leader
/// again after each ping. If the write cannot wait, its connection is closed after a second, which also paces clients that retry.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/commit/pipeline/replica.hpp"
#include "cluster/commit/pipeline/write_submitter.hpp"

namespace troupe::commit {

class refused_writes {
 public:
  refused_writes(const settings& config, const node_clock& clock, const replica& state, connection_table& connections,
                 pending_requests& pending, write_submitter& writes)
      : settings_(config),
        clock_(clock),
        replica_(state),
        connections_(connections),
        pending_(pending),
        writes_(writes) {}

  /// Request `number` stays in the connection's queue. `reason` is the leader's.
  void add(connection&, std::uint64_t number, std::string_view reason);
  /// Request `id` has committed. It may have been on its way when an earlier write of its connection was refused.
  void before_apply(std::uint64_t id, effects&);
  void on_tick(effects&);
  /// Closes the connections, because a new leader does not know whether their sessions have moved to another node.
  void on_role_change(effects&);

 private:
  struct refusal {
    conn_id conn = 0;
    std::int64_t uptime_ms = 0;
  };

  void disconnect(connection&, effects&);
  void report_gap(connection&, effects&);

  const settings& settings_;
  const node_clock& clock_;
  const replica& replica_;
  connection_table& connections_;
  pending_requests& pending_;
  write_submitter& writes_;
  std::vector<refusal> refusals_;  ///< at most one for each connection
  std::string last_reason_;
  std::int64_t next_retry_ms_ = 0;
};

}  // namespace troupe::commit
