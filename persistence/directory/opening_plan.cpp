#include "persistence/directory/opening_plan.hpp"

#include "persistence/directory/small_files.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t max_ensemble_name = 255;

/// ZooKeeper's operators seed a node with a copy of another node's files. As a copy it gets a new instance id, and is not
/// trusted to have all that this node has acknowledged. That also makes a mistyped id harmless, and lets a standalone
/// node take any id when it grows.
bool is_seeded(const directory_state& found, const storage_settings& s) {
  // Such a node may become standalone again until it has entered an epoch with its new id.
  const bool may_take = !s.decides_alone || (*found.borrowed_from == s.self && !*found.members);
  return may_take && found.is_of_another_member(s.self, s.ensemble) &&
         (*found.is_copy || (found.has_log && (*found.members || !*found.origin)));
}

void plan_ownership(const directory_state& found, const storage_settings& s, opening_plan& plan) try {
  plan.takes_from_member = is_seeded(found, s);
  if (!plan.takes_from_member) found.require_owner(s.self, s.ensemble);
  plan.has_data = found.has_data();
  plan.writes_identity = !plan.has_data || found.is_unassigned();
  auto as_taken = found;
  for (auto* part : {&as_taken.log_owner, &as_taken.state_owner})
    if (plan.takes_from_member && (*part)->is((*found.owner)->node, s.ensemble)) *part = directory_owner{};
  plan.reason_to_repair = as_taken.foreign_part({.node = s.self, .ensemble = s.ensemble});
} catch (const data_damage& e) {
  plan = {.writes_identity = true, .reason_to_repair = e.found(), .more_to_set_aside = {identity_file}};
}

}  // namespace

opening_plan plan_opening(const directory_state& found, const storage_settings& s) {
  if (s.ensemble.empty() || s.ensemble.size() > max_ensemble_name)
    throw storage_error("the ensemble's name must have 1 to 255 bytes, has " + std::to_string(s.ensemble.size()));
  if (s.self == 0) throw storage_error("the node's id must be 1 to 255");
  opening_plan plan;
  plan_ownership(found, s, plan);
  if (!s.heals && !plan.reason_to_repair.empty()) throw data_damage(plan.reason_to_repair);
  const auto& origin = *found.origin;
  const bool returns_to_standalone = s.decides_alone && plan.takes_from_member;
  plan.releases_origin = origin && (returns_to_standalone || (s.has_only_observers && origin->is_shared));
  if (s.decides_alone && origin && !plan.releases_origin && !*found.members)
    throw lone_voter_refusal(
        (found.path / origin_file).string() +
        ": this data belongs to an ensemble of several voters, but `members` makes this node a quorum by itself: "
        "correct `members`; if the other nodes are permanently lost, use `troupe recover`");
  if (!found.wants_resync) return plan;
  const auto request = (found.path / resync_file).string();
  if (!s.heals)
    throw storage_error(request +
                        ": this node is a quorum by itself, so it has no peer to copy from; delete that file");
  plan.reason_to_repair = request + ": the operator has asked for the data of the other nodes";
  // The node must be as free to join an ensemble as one with an empty directory.
  auto& names = plan.more_to_set_aside;
  names.insert(names.end(), {mark_file, history_file, origin_file, archive_file, last_order_file, new_node_file});
  if (!s.needs_stored_members) names.insert(names.end(), {fence_file, members_file});
  return plan;
}

}  // namespace troupe::persistence
