#pragma once
/// The membership that a quorum's configuration files agree on, and the next change towards it.
///
/// The files must agree on the voters as a whole, and at least one of them must be edited. Each observer and each address is agreed
/// on separately, because ZooKeeper works with files that differ in those.

#include <string>
#include <vector>

#include "cluster/members/members_file.hpp"

namespace troupe::members {

struct file_plan {
  zab::membership next{};       ///< Empty: there is nothing to change now.
  std::vector<node_id> late{};  ///< The agreed voters that get their vote once they are in sync.
  std::string refusal{};        ///< Why the agreed list is not a valid membership.
};

/// `files`: at most one for each node. Only those of the nodes `in_sync` count.
file_plan plan_from_files(const zab::membership& now, const std::vector<members_file>& files,
                          const std::vector<node_id>& in_sync);

}  // namespace troupe::members
