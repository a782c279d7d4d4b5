/// How a leader counts a node whose data directory is not the one that the membership binds (cluster/members/instances.hpp).
///
/// The replaced machine may run at the same time, elsewhere. So the replacement is synchronized like any learner, but makes up no
/// quorum and serves no client until the record that binds it is committed. Every quorum with the old machine then includes a voter
/// that has this record, and that voter has the newer history. tests/model checks this rule.

#include <algorithm>
#include <iterator>

#include "cluster/members/addresses.hpp"
#include "cluster/zab/leader.hpp"

namespace troupe::zab {

instance_id leader::instance_of(node_id id) const {
  return id == self_.id() ? self_.settings.instance : learners_.at(id).instance;
}

bool leader::is_bound(node_id id) const { return self_.members.is_bound({id, instance_of(id)}); }

bool leader::has_bound_quorum(const std::vector<node_id>& present) const {
  const auto& members = self_.ensemble();
  if (!members.quorum(present)) return false;
  if (std::ranges::all_of(present, [this](node_id id) { return is_bound(id); })) return true;
  std::vector<node_id> bound;
  std::vector<node_id> unbound;
  std::vector<member> absent;
  for (const auto& one : members.members) {
    if (!members.votes(one.id)) continue;
    if (std::ranges::find(present, one.id) == present.end())
      absent.push_back(one);
    else
      (is_bound(one.id) ? bound : unbound).push_back(one.id);
  }
  if (members.quorum(bound)) return true;
  // One of two voters must be replaceable, and so must all voters of an ensemble that was moved as a whole.
  const auto is_like_copy = [this](node_id id) { return self_.members.is_like_copy(instance_of(id)); };
  auto with_data = bound;
  std::ranges::copy_if(unbound, std::back_inserter(with_data), is_like_copy);
  const bool moved =
      std::ranges::all_of(unbound, is_like_copy) || (self_.members.is_moving() && members.quorum(with_data));
  const bool complete = absent.empty() || (bound.empty() && std::ranges::all_of(absent, is_unlisted));
  return complete && (moved || !could_have_committed_alone(members, unbound));
}

/// The bound instance may have acknowledged and promised what an unbound one has never seen.
discovery_answer leader::with_binding(discovery_answer answer) const {
  if (is_bound(answer.id)) return answer;
  answer.began_empty = !self_.members.is_like_copy(instance_of(answer.id));
  if (answer.data == voter_data::intact) answer.data = answer.began_empty ? voter_data::outdated : voter_data::copied;
  return answer;
}

}  // namespace troupe::zab
