#include "cluster/members/member_sync.hpp"

#include <algorithm>

#include "cluster/members/member_change.hpp"
#include "cluster/members/member_lines.hpp"

namespace troupe::members {

namespace {

/// The node may have moved, or the list may be outdated or that of another ensemble. Only the operator knows.
std::string address_conflict(const zab::member& present, const zab::member& listed) {
  const auto id = std::to_string(present.id);
  return "node " + id + " has the address " + present.address.text() + " in the ensemble, but " +
         listed.address.text() + " in `members`: correct `members`, or run `troupe member address " + id + " " +
         listed.address.text() + "`";
}

}  // namespace

sync_plan member_sync::plan(const zab::membership& now) const {
  sync_plan made;
  for (const auto& present : now.members) {
    const auto* listed = wanted_.find(present.id);
    if (listed == nullptr) {
      made.removed.push_back(present.id);
      continue;
    }
    if (listed->address != present.address) return {.refusal = address_conflict(present, *listed)};
    auto& next = made.members.emplace_back(present);
    if (remove_only_) continue;
    next.observer = listed->observer;
    if (!next.observer) next.weight = listed->weight;
    next.group = listed->group;
    if (next != present) made.updated.push_back(next.id);
  }
  if (made.members.empty())
    return {.refusal = "`members` lists none of the ensemble's nodes (" + zab::ids_text(now) +
                       "): check that the configuration belongs to this ensemble, and keep at least one node"};
  for (const auto& listed : wanted_.members) {
    if (remove_only_ || now.find(listed.id) != nullptr) continue;
    made.members.push_back(listed);
    made.added.push_back(listed.id);
  }
  std::ranges::sort(made.members, {}, &zab::member::id);
  if (!made.is_done()) made.refusal = changed(now, {{}, {}, to_lines(made.members)}).why;
  return made;
}

}  // namespace troupe::members
