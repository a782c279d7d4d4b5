#pragma once
/// The parts of `diagnose`. Each appends its findings, without their times.

#include <vector>

#include "cluster/status/ensemble_status.hpp"

namespace troupe::status {

void diagnose_links(const ensemble_view&, std::vector<finding>&);
void diagnose_quorum(const ensemble_view&, std::vector<finding>&);
void diagnose_resources(const ensemble_view&, std::vector<finding>&);
void diagnose_configuration(const ensemble_view&, std::vector<finding>&);
void diagnose_mirror(const ensemble_view&, std::vector<finding>&);
void diagnose_backups(const ensemble_view&, std::vector<finding>&);

/// `pairs`: from pairs_text.
remedy repair_network(const std::string& pairs);

/// A node on which commands for the whole ensemble can run: the viewing node, or else one that has reported.
node_id command_node(const ensemble_view&);

/// The node follows ZooKeeper's leader, and so serves clients.
bool is_mirror_in_sync(const ensemble_view&, node_id);

}  // namespace troupe::status
