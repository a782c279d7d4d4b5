#pragma once
/// Nodes tell each other which ensemble they belong to, and who its members are.
///
/// An introduction carries the sender's last committed members record. It is the first ZAB message on every link, and is repeated
/// when another members record commits. So a node never starts a conversation with another ensemble, and a node whose log or
/// configuration file is out of date learns the real membership before it counts any votes. It also carries the epochs of the
/// committed history, by which clones and snapshots that have gone separate ways refuse each other.
///
/// A node whose data has no identity yet may be linked with earlier releases, which reject an introduction. It sends a Pong in
/// epoch 0 instead, which they ignore, with the end of its log as the digest's zxid. A node that has run alone describes its tree in
/// that Pong, also if it has an identity (own_trees.hpp).

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/zab/peer_state.hpp"

namespace troupe::zab {

class introductions {
 public:
  explicit introductions(peer_state&);

  void on_link_up(node_id peer, effects&) const;
  void on_link_down(node_id peer, effects&);
  /// After every step: if another members record has committed, stores that fact and announces the record.
  void announce_commit(std::int64_t now_ms, effects&);
  /// The histories may have forked since a connection was opened, so they are compared again before each election.
  void on_role_ended(effects&);
  /// The peer's messages get through, so it is not refused any more.
  void on_accepted(node_id peer) { refused_.erase(peer); }
  std::vector<node_id> forks(std::int64_t now_ms) const;
  /// zab_peer::rivals
  const std::bitset<256>& rivals() const { return rivals_; }

  enum class outcome {
    nothing_new,
    members_announced,  ///< Our log lacks a committed membership, so we cannot lead.
    foreign,            ///< The peer belongs to another ensemble: its link must be dropped.
    forked,             ///< Each side has committed what the other lacks: likewise.
    ahead_of_leader,    ///< Likewise. Either the peer is a fork, or this leader is about to find that it has no quorum.
    premature,          ///< Likewise, for now: the peer's ensemble may be a stray, which an absent node would expose.
    data_is_obsolete,   ///< The node stops, sets its data aside and rejoins.
    peer_yields         ///< The peer is about to do that: its link must be dropped.
  };
  static bool is_refusal(outcome one) {
    return one == outcome::foreign || one == outcome::forked || one == outcome::ahead_of_leader ||
           one == outcome::premature || one == outcome::peer_yields;
  }
  outcome on_introduction(node_id from, const introduction&, std::int64_t now_ms, effects&);
  /// For the Pong of a peer that has data.
  outcome on_notice_of_data(node_id from, const pong&, std::int64_t now_ms, effects&);
  /// The node whose announcement the last introduction has shown to be a stray's. Its link must be dropped. 0: none.
  node_id take_exposed_stray() { return std::exchange(exposed_stray_, 0); }

 private:
  struct refusal {
    std::int64_t first_ms = 0;
    std::int64_t last_ms = 0;
    bool is_fork = false;
  };

  void introduce_to_all(effects&) const;
  void note_refusal(node_id, outcome, std::int64_t now_ms);
  bool is_to_form_ensemble_with(node_id peer) const;
  std::optional<own_tree> tree_for(node_id peer) const;
  bool serves_written_tree() const;
  bool gives_way_to(node_id from, const membership& ensemble) const;
  bool is_unused_copy(node_id from, const introduction&) const;
  void yield_tree(node_id from, effects&) const;
  outcome judge(node_id from, const introduction&, const membership& theirs) const;
  std::optional<outcome> find_conflict(const introduction&, const membership& theirs) const;
  bool cannot_join(const membership& ensemble) const;
  bool must_hear_others(const membership& theirs, std::int64_t now_ms) const;
  bool decides_alone() const;
  void warn_of_foreign(node_id from, const ensemble_identity& theirs, std::int64_t now_ms, effects&);
  void give_up_data(node_id from, const membership& theirs, effects&) const;

  peer_state& self_;
  zxid_t announced_ = 0;  ///< The last committed members record, as the peers and the disk know it.
  node_id exposed_stray_ = 0;
  /// For each connected peer that has described an ensemble of its own, the id of that ensemble.
  std::map<node_id, std::uint64_t> own_ensembles_;
  std::bitset<256> rivals_;
  std::map<node_id, std::int64_t> warned_ms_;
  std::map<node_id, refusal> refused_;
};

}  // namespace troupe::zab
