#pragma once
/// How the configuration files of the nodes relate to the membership.

#include <vector>

#include "cluster/members/members_file.hpp"
#include "cluster/status/ensemble_status.hpp"

namespace troupe::status {

/// Of the nodes that serve and have members-from-file.
std::vector<members::members_file> followed_files(const ensemble_view&);

/// The node's file makes it a voter, but it has no vote. A rollout must not count on it and stop another node.
bool awaits_vote(const ensemble_view&, node_id);

/// Reports what an edit of the files waits for. False: no edit is pending.
bool diagnose_edited_files(const ensemble_view&, std::vector<finding>&);

/// For an ensemble without a quorum, if an edited file drops some of the missing voters.
void add_shrink_remedy(const ensemble_view&, const std::vector<node_id>& missing, std::vector<remedy>& to);

/// The membership with which the node compares its file.
zab::membership members_for_file(const ensemble_view&, node_id);
finding outdated_members(const ensemble_view&, node_id);
finding stranger(const ensemble_view&, node_id);

}  // namespace troupe::status
