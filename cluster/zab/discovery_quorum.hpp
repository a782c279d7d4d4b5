#pragma once
/// Who counts towards the quorum with which a prospective leader enters its epoch.
///
/// ZAB assumes that a voter remembers what it acknowledged and promised. Operators wipe, replace and copy disks, so this rule is
/// not in the paper. tests/cluster/zab/discovery_quorum_test.cpp has its truth table, and tests/model checks it exhaustively.

#include <cstdint>
#include <vector>

#include "cluster/members/membership.hpp"

namespace troupe::zab {

/// What is known about a voter's data. Every state but `intact` means that the voter may have forgotten something.
enum class voter_data : std::uint8_t {
  intact,
  copied,    ///< Its files are a copy, perhaps an older one.
  outdated,  ///< Its log once reached further than it does now.
  blank,     ///< It has never entered an epoch: it is new, or it was wiped.
  lost       ///< It found its data corrupted and set the data aside.
};

/// A voter's AckEpoch, or the same facts about the leader.
struct discovery_answer {
  node_id id = 0;
  voter_data data = voter_data::intact;
  /// False if the voter had accepted the epoch before, perhaps from another prospective leader.
  bool promised_to_us = true;
  /// The operator says that the node has never belonged to an ensemble.
  bool marked_new = false;
  /// The node has heard of a committed membership that its log lacks.
  bool lacks_announced_members = false;
  /// The node goes by other voters than the leader. Before a bootstrap that means that their configuration files differ.
  bool lists_other_voters = false;
  /// The node was wiped, and has copied data since, but the ensemble has not bound its new directory yet.
  bool began_empty = false;
  /// The node's auto-bootstrap is off. It may be waiting for data, such as that of ZooKeeper.
  bool forbids_bootstrap = false;
};

enum class discovery_verdict : std::uint8_t {
  // ---- The leader enters its epoch.
  quorum,       ///< Voters with intact data are a quorum.
  every_voter,  ///< Every voter has answered, so nobody can hold a forgotten promise of a later epoch.
  new_voters,   ///< A quorum of voters that are marked new bootstraps the ensemble.
  // ---- The leader gives up.
  needs_later_epoch,  ///< The answers would suffice if all of them were promises to this leader.
  // ---- The leader waits.
  too_few_voters,
  needs_every_voter,     ///< The voters present are a quorum only if those who may have forgotten are counted.
  writes_may_be_lost,    ///< Every voter is present, but a whole quorum may have forgotten the same write.
  ensemble_exists,       ///< A node outside of this quorum has announced a history that the leader lacks.
  members_differ,        ///< The nodes that would bootstrap an ensemble disagree about its voters.
  waits_for_callers,     ///< Members of an existing ensemble may still call.
  bootstrap_not_allowed  ///< auto-bootstrap is off on a voter that is not marked new.
};

constexpr bool enters_epoch(discovery_verdict verdict) { return verdict <= discovery_verdict::new_voters; }

/// True if these voters are a quorum, so that all who had a committed write may be among them. During a change of members the
/// write may have been committed by either list alone.
bool could_have_committed_alone(const membership&, const std::vector<node_id>& voters);

struct discovery_quorum {
  membership members;
  discovery_answer leader;
  std::vector<discovery_answer> voters;  ///< The other voters that have answered.
  /// The leader's log holds nothing that was written together with others: it is empty, restored, imported or standalone data.
  bool at_origin = false;
  bool log_is_empty = false;
  /// The leader has listened for long enough that running members of an existing ensemble would have called.
  bool callers_awaited = true;
  bool auto_bootstrap = true;  ///< of the leader
  bool is_moving = false;      ///< member_history::is_moving
  /// The leader has only just started, and is still dialing a member that an operator may have recovered meanwhile.
  bool may_be_fenced = false;

  discovery_verdict verdict() const;
  /// The voters that forbid an automatic bootstrap, including the leader.
  std::vector<node_id> bootstrap_opponents() const;
  /// For a verdict that enters the epoch: whether this voter may count without a round of witnesses (synchronization.cpp). Answers
  /// can be older than the voter's loss of data, so only voters for whom no witnesses could be found are spared.
  bool spares_witnesses(const discovery_answer&) const;
};

}  // namespace troupe::zab
