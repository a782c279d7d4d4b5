#pragma once
/// The broadcast actor (leader or learner): owns the order of the history, in one zab::zab_peer.
///
/// Takes   msg::decided (election); msg::peer_frames of the zab channel, msg::link_state and msg::receiving (peer
///         links); msg::proposals and msg::forwards (commit); msg::tree_sums (commit); msg::touched (session tracker); msg::durable and
///         msg::log_read_done and msg::records_read (log writer or reader); msg::snapshot_chunk and msg::installed (checkpointer); msg::hand_over
///         (supervisor); msg::tick
/// Sends   msg::peer_send, msg::drop_link -> peer links; msg::persist, msg::log_read, msg::find_records,
///         msg::commit_point -> log writer; msg::local,
///         msg::replaced -> commit; msg::snapshot_read, msg::install -> checkpointer; msg::touched, msg::role ->
///         session tracker; msg::role -> gateway, supervisor, checkpointer; msg::look, msg::rest, msg::established ->
///         election; msg::members -> election, peer links, commit, port mover; msg::handed_over -> supervisor;
///         replication_state -> status
/// On a node that mirrors ZooKeeper, ZAB rests until msg::take_over, and what is addressed to this actor goes to the mirror actor
/// (broadcast_standby.cpp).
/// Dies    with the node.
/// Batches: proposals gather until the batch before them is committed or, on a slow network, is on our own disk. That
/// makes one append, one frame to each peer and one ack of what would be many. Invariant: what may be said only once
/// something is on disk stays in the zab_peer until the log writer says `durable`.

#include <map>

#include "actors/io/pinned_actor.hpp"
#include "actors/mirror/protocol/tail_answers.hpp"
#include "actors/node/broadcast_meter.hpp"
#include "actors/node/context.hpp"
#include "actors/node/resource_monitor.hpp"
#include "cluster/zab/zab_peer.hpp"

namespace troupe::actors {

class broadcast_actor : public io::pinned_actor {
 public:
  broadcast_actor(caf::actor_config&, caf::execution_unit* host, context_ptr, zab::log_state, zxid_t applied);
  caf::behavior make_behavior() override;
  const char* name() const override { return "broadcast"; }

  /// For the simulator's invariants, which ask between two messages.
  const zab::zab_peer& machine() const { return peer_; }

 private:
  caf::behavior begin_zab();
  caf::behavior stand_by();
  void on_frame_in_standby(const msg::peer_frame&);
  void take_over(const msg::take_over&);
  zab::zab_settings settings() const;
  bool can_transfer_leadership() const;
  void measure_resources();
  void submit_gathered();
  void dispatch();
  void record_commit_point();
  void announce(const zab::role_change&);
  void announce_members(const zab::membership&);
  void count_proposals(const std::vector<zab::persist_op>&);
  void update_stats();
  void report_status();

  context_ptr ctx_;
  zab::zab_peer peer_;
  zab::effects effects_;
  resource_monitor resources_{*ctx_};
  epoch_t serving_ = 0;                     ///< epoch of our role as commit was told; 0 while looking
  std::uint64_t ensemble_id_ = 0;           ///< as the server log last named it
  zab::instance_table instances_;           ///< likewise
  std::int64_t report_due_ms_ = 0;          ///< to the status actor; 0: with the next effects
  bool belongs_ = true;                     ///< to the ensemble, as far as we know
  std::vector<commit::prepared> gathered_;  ///< waits for the batch in flight
  zxid_t commit_point_;                     ///< the last one that was recorded
  broadcast_meter meter_;
  mirror::tail_answers tail_answers_;
  std::map<node_id, std::optional<zab::message>>
      standby_links_;  ///< the connected peers, with their last introductions
};

}  // namespace troupe::actors
