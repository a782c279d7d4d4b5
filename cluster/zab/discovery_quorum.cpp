#include "cluster/zab/discovery_quorum.hpp"

#include <algorithm>

#include "cluster/members/addresses.hpp"

namespace troupe::zab {

namespace {

using answers = std::vector<discovery_answer>;

template <class Pick>
std::vector<node_id> ids_of(const answers& present, Pick pick) {
  std::vector<node_id> ids;
  for (const auto& answer : present)
    if (pick(answer)) ids.push_back(answer.id);
  return ids;
}

bool is_intact(const discovery_answer& answer) { return answer.data == voter_data::intact; }

bool has_history(const discovery_answer& answer) {
  return answer.data != voter_data::blank && answer.data != voter_data::lost;
}

/// Intact data, a copy, a snapshot or an earlier directory: all that the voter had at some moment.
bool has_own_data(const discovery_answer& answer) { return has_history(answer) && !answer.began_empty; }

bool every_voter_is_in(const membership& members, const answers& present) {
  // A clone does not wait for the voters that were not cloned.
  const bool may_be_clone = std::ranges::all_of(present, has_own_data);
  return std::ranges::all_of(members.members, [&](const member& one) {
    return !members.votes(one.id) || (may_be_clone && is_unlisted(one)) ||
           std::ranges::find(present, one.id, &discovery_answer::id) != present.end();
  });
}

/// With every voter present, a committed write survives unless a whole quorum has forgotten it. If the operator has put every
/// voter on data of its own, the newest of it is all that there is to wait for.
bool somebody_remembers_every_write(const discovery_quorum& facts, const answers& present) {
  const auto& members = facts.members;
  if (std::ranges::all_of(present, has_own_data)) return true;
  // An empty machine beside a quorum of clones has never acknowledged anything.
  if (facts.is_moving && members.quorum(ids_of(present, has_own_data))) return true;
  const auto forgetful = ids_of(present, [](const auto& answer) { return !is_intact(answer); });
  return !could_have_committed_alone(members, forgetful);
}

discovery_verdict bootstrap_verdict(const discovery_quorum& facts, const answers& present, bool complete) {
  using enum discovery_verdict;
  if (std::ranges::any_of(present, &discovery_answer::lacks_announced_members)) return ensemble_exists;
  const auto had_data = [](const auto& answer) {
    return answer.data == voter_data::lost || answer.data == voter_data::outdated;
  };
  if (std::ranges::any_of(present, had_data)) return complete ? writes_may_be_lost : needs_every_voter;
  if (std::ranges::any_of(present, &discovery_answer::lists_other_voters)) return members_differ;

  if (complete) {
    // The operator asked for the bootstrap by giving the leader its data, or by marking the nodes as new.
    if (facts.leader.marked_new || (has_history(facts.leader) && !facts.log_is_empty)) return every_voter;
    const auto is_accounted_for = [](const auto& answer) { return answer.marked_new || has_history(answer); };
    if (std::ranges::all_of(present, is_accounted_for)) return every_voter;  // An interrupted bootstrap goes on.
    if (!facts.bootstrap_opponents().empty()) return bootstrap_not_allowed;
    return facts.callers_awaited ? every_voter : waits_for_callers;
  }
  const auto marked = ids_of(present, [](const auto& answer) { return answer.marked_new; });
  if (!facts.leader.marked_new || !facts.members.quorum(marked)) return needs_every_voter;
  return facts.callers_awaited ? new_voters : waits_for_callers;
}

/// `present` includes the leader.
discovery_verdict verdict_of(const discovery_quorum& facts, const answers& present) {
  using enum discovery_verdict;
  const auto& members = facts.members;
  if (!members.quorum(ids_of(present, [](const auto&) { return true; }))) return too_few_voters;
  if (facts.leader.lacks_announced_members) return ensemble_exists;
  // Until the founding record arrives, only the configuration files say who votes.
  if (facts.log_is_empty && std::ranges::any_of(present, &discovery_answer::lists_other_voters)) return members_differ;

  const bool complete = every_voter_is_in(members, present);
  // The leader's own acknowledgements will count, so it must remember its own promises.
  if (is_intact(facts.leader) && members.quorum(ids_of(present, is_intact))) return complete ? every_voter : quorum;
  if (complete && has_history(facts.leader) && somebody_remembers_every_write(facts, present)) {
    // An older copy of a single voter may date from before the ensemble grew.
    const bool unopposed = members.quorum({facts.leader.id});
    return unopposed && !facts.callers_awaited ? waits_for_callers : every_voter;
  }
  if (facts.at_origin) return bootstrap_verdict(facts, present, complete);
  return complete ? writes_may_be_lost : needs_every_voter;
}

}  // namespace

bool could_have_committed_alone(const membership& members, const std::vector<node_id>& voters) {
  return membership{members.members}.quorum(voters) || membership{members.former}.quorum(voters);
}

std::vector<node_id> discovery_quorum::bootstrap_opponents() const {
  // The operator has agreed to the bootstrap for each node that is marked new.
  auto ids = ids_of(voters, [](const auto& answer) { return answer.forbids_bootstrap && !answer.marked_new; });
  if (!auto_bootstrap) ids.push_back(leader.id);
  std::ranges::sort(ids);
  return ids;
}

bool discovery_quorum::spares_witnesses(const discovery_answer& voter) const {
  const auto decided = verdict();
  if (decided == discovery_verdict::new_voters) return voter.marked_new;
  auto forgetful = ids_of(voters, [](const auto& answer) { return !is_intact(answer); });
  if (!is_intact(leader)) forgetful.push_back(leader.id);
  return decided == discovery_verdict::every_voter && could_have_committed_alone(members, forgetful);
}

discovery_verdict discovery_quorum::verdict() const {
  answers everybody{leader};
  everybody.insert(everybody.end(), voters.begin(), voters.end());
  // A voter must not help two prospective leaders of one epoch. Its warning of an existing ensemble counts all the same.
  auto promised = everybody;
  std::erase_if(promised, [](const auto& answer) { return !answer.promised_to_us; });
  const auto with_promised = verdict_of(*this, promised);
  const auto with_everybody = verdict_of(*this, everybody);
  if (!enters_epoch(with_everybody)) return with_everybody;
  if (may_be_fenced) return discovery_verdict::waits_for_callers;
  return enters_epoch(with_promised) ? with_promised : discovery_verdict::needs_later_epoch;
}

}  // namespace troupe::zab
