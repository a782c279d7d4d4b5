#pragma once
/// The leader's side of ZAB, from the election's decision to the end of its leadership: first the paper's prospective
/// leader, then, from `established_` on, the established one. The three phases are in discovery.cpp,
/// synchronization.cpp and broadcast.cpp; what concerns its whole life is in leader.cpp, how it hands the lead over and what a
/// change of members means to it in succession.cpp.

#include <deque>
#include <map>
#include <vector>

#include "cluster/zab/batch_pacing.hpp"
#include "cluster/zab/commit_timeline.hpp"
#include "cluster/zab/learner_progress.hpp"
#include "cluster/zab/peer_state.hpp"

namespace troupe::zab {

class leader {
 public:
  leader(peer_state&, std::int64_t now_ms);

  /// `early`: FollowerInfo of those who knew sooner than we did that we lead.
  void start(const std::map<node_id, follower_info>& early, std::int64_t now_ms, effects&);
  void on_message(node_id from, message, std::int64_t now_ms, effects&);
  void on_link_down(node_id, effects&);
  void on_receiving(node_id from, std::int64_t now_ms);
  void on_durable(std::int64_t sync_us, std::int64_t now_ms, effects&);
  void on_log_read(const read_log&, zab_peer::log_read_result, std::int64_t now_ms, effects&);
  void on_checkpoint_read(node_id, bool fits, std::int64_t now_ms, effects&);
  void submit(std::vector<commit::prepared>, std::int64_t now_ms, effects&);
  void compare_trees(effects&);
  /// Another node is to lead, and everybody is told; 0: whoever is the best for it. False: nobody can now.
  bool hand_over(node_id to, effects&);
  void finish_handing_over(effects&);  ///< once the heir has everything
  void tell_who_is_in_step(effects&);
  void tick(std::int64_t now_ms, effects&);
  /// After whatever delivered: serves once the whole initial history is delivered.
  void maybe_serve(std::int64_t now_ms, effects&);
  /// The conversation is over: readers are closed, links dropped.
  void close(effects&);

  std::size_t learners() const { return learners_.size(); }
  std::size_t synced_followers() const { return synced(true); }
  std::size_t synced_observers() const { return synced(false); }
  std::size_t lagging_learners() const;
  std::size_t pending() const;
  bool has_batch_in_flight() const;
  std::optional<discovery_quorum> pending_discovery(std::int64_t now_ms) const;

 private:
  friend class invariants;

  enum class phase {
    gathering,              ///< discovery: waits for FollowerInfo of a quorum
    persisting_epoch,       ///< discovery: our own disk takes the new epoch
    collecting_ack_epochs,  ///< discovery: waits for AckEpoch of a quorum
    synchronizing,          ///< waits until a quorum has the initial history on disk
    serving                 ///< broadcast
  };
  using stage = learner_progress::stage;

  /// An answer that waits until a quorum has confirmed that we still lead. A learner holds its
  /// answers itself, and only `reply.after` is kept here.
  struct unconfirmed_reply {
    std::uint64_t ping_serial;
    node_id origin;
    commit::reply_only reply;
  };

  // ---- leader.cpp
  learner_progress* find(node_id);
  const learner_progress* find(node_id) const;
  std::size_t synced(bool voters) const;
  /// Ourselves and the voters that are picked.
  template <class Pick>
  std::vector<node_id> voters_with(Pick) const;
  template <class Pick>
  bool quorum_of(Pick pick) const {
    return has_bound_quorum(voters_with(pick));
  }
  bool has_quorum_of_callers() const;  ///< whichever instances they are
  void send_up_to_date(effects&);
  void on_pong(learner_progress&, pong, std::int64_t now_ms, effects&);
  void drop(node_id, const std::string& why, effects&);
  /// The same, because it sent what no honest learner sends.
  void accuse(node_id, const std::string& what, effects&);
  void forget(node_id, effects&);
  void check_quorum();
  std::vector<reach> reach_of_voters() const;
  void send_pings(std::int64_t now_ms, effects&, std::vector<node_id> origins = {});
  std::int64_t patience_ms(const learner_progress&) const;
  std::int64_t gives_up_ms() const;
  void drop_the_stuck(std::int64_t now_ms, effects&);
  void update_lagging(std::int64_t now_ms, effects&);

  // ---- succession.cpp
  void give_up_handing_over(std::int64_t now_ms);
  bool begins_change_without_quorum(const commit::prepared&) const;
  void on_members();
  void conclude_member_change(effects&);

  // ---- replacement.cpp
  instance_id instance_of(node_id) const;  ///< this node, or one of its learners
  bool is_bound(node_id) const;
  bool has_bound_quorum(const std::vector<node_id>& present) const;
  discovery_answer with_binding(discovery_answer) const;

  // ---- leader_health.cpp
  health::ensemble_health health_of_voters() const;
  void collect_memories(effects&);
  void tell_memories(const learner_progress&, effects&);
  bool has_less_memory(const learner_progress&) const;
  bool replay_may_not_fit(learner_progress&, std::size_t bytes) const;
  void announce_write_limits(effects&);
  void end_costly_copy(effects&);
  void end_futile_retention(std::int64_t now_ms, effects&);
  void review_health(std::int64_t now_ms, effects&);

  // ---- discovery.cpp
  void on_follower_info(node_id, const follower_info&, std::int64_t now_ms, effects&);
  void try_new_epoch(std::int64_t now_ms, effects&);
  void announce_epoch(effects&);
  void on_ack_epoch(learner_progress&, const ack_epoch&, std::int64_t now_ms, effects&);
  discovery_quorum discovery_facts(std::int64_t now_ms) const;
  void check_ack_epochs(std::int64_t now_ms, effects&);

  // ---- synchronization.cpp
  void start_sync(learner_progress&, std::int64_t now_ms, effects&);
  void place(learner_progress&, zxid_t position, std::int64_t now_ms, effects&);
  void on_truncated(learner_progress&, zxid_t last, std::int64_t now_ms, effects&);
  void on_snap_ack(learner_progress&, std::uint32_t index, std::int64_t now_ms, effects&);
  void send_checkpoint_chunk(const learner_progress&, effects&);
  void stream(learner_progress&, std::int64_t now_ms, effects&);
  void send_chunk(learner_progress&, log_records, effects&);
  void send_new_leader(learner_progress&, std::int64_t now_ms, effects&);
  bool needs_witnesses(const learner_progress&) const;
  void ask_for_witnesses(learner_progress&, std::int64_t now_ms, effects&);
  bool has_witnesses(const learner_progress&) const;
  void check_witnesses(std::int64_t now_ms, effects&);
  void on_ack_new_leader(learner_progress&, std::int64_t now_ms, effects&);
  void check_established(effects&);

  // ---- broadcast.cpp
  void propose(log_records, std::int64_t now_ms, effects&);
  void on_ack(learner_progress&, zxid_t, std::int64_t now_ms, effects&);
  zxid_t durable_on_quorum() const;
  void maybe_commit(effects&);
  void on_requests(learner_progress&, requests, effects&);
  void answer_origin(node_id origin, commit::reply_only, effects&, std::uint64_t awaited_ping = 0);
  void release_first(effects&);
  void release_confirmed(effects&);
  void release_overtaken(effects&);
  void tell_positions(effects&) const;

  // ---- early_commit.cpp
  bool prefers_throughput() const;
  bool is_quorum_with(node_id origin) const;
  void send_unconfirmed(unconfirmed_reply&, effects&);
  std::vector<node_id> origins_from(zxid_t first) const;
  void report_progress(const std::vector<node_id>& ping_origins, effects&);
  void publish_durable_proposals(effects&);

  peer_state& self_;
  phase phase_ = phase::gathering;
  epoch_t epoch_ = 0;                          ///< ours; 0 while gathering
  bool epoch_announced_ = false;               ///< it is on our disk as accepted, and learners hear of it
  bool established_ = false;                   ///< a quorum has the initial history and our epoch on disk
  std::optional<discovery_verdict> reported_;  ///< why discovery waits, as the operator was last told
  std::uint64_t accepted_token_ = 0, current_token_ = 0;
  zxid_t initial_history_last_ = 0;  ///< where the initial history of our epoch ends
  zxid_t assigned_ = 0;              ///< last zxid given out in our epoch; counter 0: none yet
  std::map<node_id, learner_progress> learners_;
  std::deque<unconfirmed_reply> unconfirmed_;
  tree_comparison trees_;
  zxid_t published_ = 0;  ///< the last of `effects::proposed`
  batch_pacing pacing_{self_.settings.slow_sync_us};
  commit_timeline commits_{self_.settings.ping_ms, self_.settings.sync_timeout_ms};
  std::bitset<256> copies_for_memory_;  ///< these learners get the checkpoint, although the log reaches back to them
  std::bitset<256> lagging_;            ///< by node id, also across connections: see update_lagging
  node_id heir_ = 0;                    ///< whom we hand over to: we propose nothing more
  std::int64_t handing_until_ms_ = 0;
  zxid_t ended_change_ = 0;              ///< beginMembers whose end the preparer was given
  in_step told_in_step_;                 ///< as the preparer knows it
  in_step in_step_now_;                  ///< a member only so that no step allocates
  std::int64_t told_positions_ms_ = -1;  ///< `pinged_ms_`, when they were told last
  std::int64_t told_reach_ms_ = 0;
  std::uint64_t ping_serial_ = 0;
  std::int64_t started_ms_, pinged_ms_;
  bool expects_voters_ = true;  ///< as in health::ensemble_health
};

template <class Pick>
std::vector<node_id> leader::voters_with(Pick pick) const {
  std::vector<node_id> ids{self_.id()};
  for (auto& [id, learner] : learners_)
    if (learner.voter && pick(learner)) ids.push_back(id);
  return ids;
}

}  // namespace troupe::zab
