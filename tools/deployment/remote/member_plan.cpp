#include "tools/deployment/remote/member_plan.hpp"

#include <algorithm>
#include <format>

namespace troupe::tools::deployment {

member_plan plan_members(const std::vector<checked_machine>& machines, const checked_machine& serving,
                         bool follows_files) {
  const auto& now = serving.report;
  const auto addresses = addresses_of(serving.members);
  const auto roles = roles_of(serving.members);
  // An interrupted run has left some machines with the new list, so the former list of any machine counts.
  const auto was_listed = [&](const std::string& id, const std::string& other_than_role) {
    return std::ranges::any_of(machines, [&](const checked_machine& one) {
      const auto& listed = one.report.listed_roles;
      return listed.contains(id) && listed.at(id) != other_than_role;
    });
  };
  member_plan plan;
  for (const auto& [id, address] : now.members) {
    if (addresses.contains(id)) continue;
    plan.changes.push_back("remove node " + id);
    plan.removed.push_back(std::format("node {} ({})", id, address));
    if (!was_listed(id, ""))
      plan.errors.push_back(std::format(
          "node {0} ({1}) is a member, but neither the file `members` nor the last deployment lists it, so it would "
          "miss revocations. Add its line, or run `sudo troupe member remove {0}` on {2}",
          id, address, serving.host));
  }
  std::vector<node_id> in_sync;  // once the machines have had their steps
  std::string skipped_newcomer;
  for (const auto& member : serving.members.members) {
    const auto id = std::to_string(member.id);
    const auto machine = std::ranges::find(machines, int{member.id}, &checked_machine::id);
    const bool is_skipped = machine == machines.end();
    if (!is_skipped || now.voters_in_sync.contains(member.id)) in_sync.push_back(member.id);
    if (!now.members.contains(id)) {
      if (is_skipped)
        skipped_newcomer = id;
      else
        plan.changes.push_back(std::format("add node {} as {}", id, roles.at(id)));
      continue;
    }
    if (now.roles.contains(id) && now.roles.at(id) != roles.at(id)) {
      plan.changes.push_back(std::format("make node {} {}", id, roles.at(id)));
      if (!was_listed(id, roles.at(id)))
        plan.errors.push_back(std::format(
            "node {} is {}, but the file `members` and the last deployment list it as {}. Correct its line, or run "
            "`sudo troupe member sync --config-file=/etc/troupe/node.conf` on {}",
            id, now.roles.at(id), roles.at(id), serving.host));
    }
    const auto& address = addresses.at(id);
    const bool is_edited = !follows_files && now.listed_members.contains(id) && now.listed_members.at(id) != address;
    if (now.members.at(id) != address && (is_edited || (!is_skipped && machine->report.is_new)))
      plan.errors.push_back(
          std::format("the ensemble knows node {0} as {1}, but the file `members` says {2}, and a deployment moves no "
                      "node. To keep "
                      "the address, add `address={1}` to its line. To move the node, let its certificate have the new "
                      "name, and run "
                      "`sudo troupe member address {0} {2}` on {3}",
                      id, now.members.at(id), address, serving.host));
  }
  if (plan.changes.empty()) return plan;
  if (!skipped_newcomer.empty())
    plan.errors.push_back(
        std::format("the members change in one step, which would add the skipped node {}; delete its line in the file "
                    "`members` for now",
                    skipped_newcomer));
  if (!serving.members.quorum(in_sync))
    plan.errors.emplace_back(
        "no quorum of the voters in the file `members` would be in sync; bring the skipped machines back first");
  return plan;
}

}  // namespace troupe::tools::deployment
