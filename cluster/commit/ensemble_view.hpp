#pragma once
/// What a leader knows of the ensemble when somebody wants to change it.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/members/addresses.hpp"
#include "cluster/members/member_lines.hpp"

namespace troupe::commit {

struct ensemble_view {
  node_id self = 1;
  zab::membership members{};
  std::vector<node_id> in_step{};                  ///< they have everything, and take part
  std::map<node_id, endpoint> clients{};           ///< where each serves clients, as far as it said so
  bool changing = false;                           ///< a change of members is under way
  bool founding = false;                           ///< this leader has proposed the founding record
  std::vector<zab::member> listed{};               ///< as in settings::listed_members
  std::vector<zab::node_instance> synchronized{};  ///< the leader, and the learners that have its history
  /// The last table that this leader has proposed. `members` gets it only when the record is in the log.
  std::optional<zab::instance_table> proposed_instances{};
  std::map<node_id, std::string> refused_newcomers{};  ///< the reasons, from cluster/status/access_rules.hpp

  const zab::instance_table& instances() const {
    return proposed_instances ? *proposed_instances : members.identity.instances;
  }

  /// The members as clients see them.
  zab::membership shown() const {
    auto all = troupe::members::with_listed_ports(members, listed);
    if (all.version != 0 && !all.moved) return zab::with_recorded_addresses(all);
    // The file may be out of date. The first change of members would then move a node back to its old client port.
    for (auto& one : all.members) {
      const auto announced = clients.find(one.id);
      if (one.clients.port != 0 && announced != clients.end() && announced->second.port != one.clients.port)
        one.clients = announced->second;
    }
    return all;
  }
};

}  // namespace troupe::commit
