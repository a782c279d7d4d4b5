#pragma once
/// The membership that the configuration files agree on, and the next change towards it. tests/model/files.pml checks the rule.
///
/// The files must agree on the voters as a whole, and at least one of them must be edited. Each observer is agreed on separately.
/// They need not agree on addresses. The log records where the other files say that a node is, for clients and for nodes whose
/// file lacks it.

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
