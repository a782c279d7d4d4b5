#pragma once
/// The parts of `diagnose`. Each appends its findings, without their times.

#include <vector>

#include "cluster/status/ensemble_status.hpp"
#include "cluster/status/links.hpp"

namespace troupe::status {

void diagnose_links(const ensemble_view&, std::vector<finding>&);
void diagnose_quorum(const ensemble_view&, std::vector<finding>&);
void diagnose_memory(const ensemble_view&, std::vector<finding>&);
void diagnose_clients(const ensemble_view&, std::vector<finding>&);
void diagnose_resources(const ensemble_view&, std::vector<finding>&);
void diagnose_configuration(const ensemble_view&, std::vector<finding>&);
void diagnose_access(const ensemble_view&, std::vector<finding>&);
void diagnose_restarts(const ensemble_view&, std::vector<finding>&);
void diagnose_extensions(const ensemble_view&, std::vector<finding>&);
void diagnose_mirror(const ensemble_view&, std::vector<finding>&);
void diagnose_backups(const ensemble_view&, std::vector<finding>&);

/// Why a member that may well run is kept out: it is a fork, it is at another address, or a move has left it behind.
std::optional<finding> exclusion_of(const ensemble_view&, node_id);

/// Voters that have each run alone, and whose trees cannot both be kept.
std::optional<finding> rival_trees(const ensemble_view&);
/// The machine that has the member's id is not the one that the files name.
std::optional<finding> unnamed_machine(const ensemble_view&, node_id);

/// The node answers at its address, but with the data of another ensemble.
bool is_foreign(const ensemble_view&, node_id);
remedy rejoin_foreign_node(const ensemble_view&, node_id);
/// Empty unless a quorum of the voters has served in another ensemble than that of the viewing node.
std::vector<remedy> rejoin_quorum(const ensemble_view&);

severity severity_of(health::state);

/// Nodes that one command starts share a remedy.
void add_start_remedies(const ensemble_view&, const std::vector<node_id>&, std::vector<remedy>& to);
/// One of the two has dialed the other, and the handshake has failed at a certificate or at the peer secret.
bool refuses_credentials(const ensemble_view&, node_id, node_id);
remedy match_credentials(const std::vector<node_id>&);
/// For the connections that pairs_text names. If they are refused, the remedy is to match the credentials instead.
remedy repair_network(const ensemble_view&, const std::vector<node_id>& nodes, link_state best, link_state worst);
remedy raise_memory(const ensemble_view&, node_id);
std::optional<finding> low_disk(const ensemble_view&, const node_entry&);
/// The node does not run, and `troupe status` has found its disk full.
bool is_stopped_by_disk(const ensemble_view&, node_id);
remedy repair_disk_and_start(const ensemble_view&, node_id);
/// The node runs, but does not serve until its disk has room.
bool waits_for_disk_space(const ensemble_view&, node_id);
remedy make_room_and_wait(const std::vector<node_id>&);
remedy repair_slow_disk(const ensemble_view&, node_id);
remedy repair_checkpoint_volume(const ensemble_view&, node_id);

/// A node on which commands for the whole ensemble can run: the viewing node, or else one that has reported.
node_id command_node(const ensemble_view&);

process_state process_of(const ensemble_view&, node_id);
/// The node has too little memory for the tree, so it would stop again after a start.
bool is_outgrown(const ensemble_view&, node_id);

/// The members that may still have to run `troupe migrate in`. Empty unless such a migration is in progress.
std::vector<node_id> unmigrated_members(const ensemble_view&);
remedy migrate_machines(const ensemble_view&, const std::vector<node_id>&);

/// The node follows ZooKeeper's leader, and so serves clients.
bool is_mirror_in_sync(const ensemble_view&, node_id);

}  // namespace troupe::status
