#pragma once
/// Linearizable reads, by Raft's ReadIndex. A read waits for a confirmation round that began after the read arrived.
///
/// A round is a sync without a session. The leader notes its last zxid, and answers once a quorum has confirmed that it
/// still leads. The round is complete when this node has applied that zxid. No clock and no log write is involved.
/// At most one round is in flight, and all reads that arrive meanwhile share the next one.

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/commit/pipeline/write_submitter.hpp"

namespace troupe::commit {

class read_barrier {
 public:
  read_barrier(const settings& config, const service_state& service, connection_table& connections,
               write_submitter& writes)
      : settings_(config), service_(service), connections_(connections), writes_(writes) {}

  bool applies_to(const connection& client) const { return settings_.linearizable_reads || client.linearizable_reads; }
  /// The error that linearizable reads get because no round is possible, or `ok`.
  zk::err refusal() const;
  /// The round that a read needs if it arrives now.
  std::uint64_t next_round() const { return started_ + 1; }
  /// Holds the connection and returns true, unless the round is complete.
  bool hold(connection&, std::uint64_t round);

  bool is_round_due() const { return !held_.empty() && !request_in_flight_ && service_.current_role != role::looking; }
  void start_round_if_due(effects&);
  /// The leader has answered this request, and this node has applied all that came before the answer.
  void on_outcome(std::uint64_t request_id);
  /// The round in flight is lost with its leader. The reads ask for another one when their connections resume.
  void on_role_change() { end_round(); }

 private:
  void end_round();

  const settings& settings_;
  const service_state& service_;
  connection_table& connections_;
  write_submitter& writes_;
  std::uint64_t started_ = 0;
  std::uint64_t completed_ = 0;
  std::optional<std::uint64_t> request_in_flight_;  ///< of round `started_`
  std::vector<conn_id> held_;
};

}  // namespace troupe::commit
