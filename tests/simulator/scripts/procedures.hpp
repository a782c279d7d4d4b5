#pragma once
/// Sequences of steps that several scripts share.

#include "tests/simulator/scripts/script.hpp"

namespace troupe::sim {

/// Starts the nodes, and creates /before.
void start_with_data(script&, const node_list&);
/// Lists the members in their files and starts the new ones. Then restarts the others one by one, with the leader last.
void roll_out(script&, const node_list& voters, const node_list& observers = {});
/// Stops all nodes, lists the members in their files, and starts them.
void restart_all(script&, const node_list& voters, const node_list& observers = {});

enum class lone_file { without_members, with_own_line };
/// Runs the stopped node by itself until it has created the znodes, and stops it. Then it gets its former file back.
void run_alone(script&, node_id, lone_file, const std::vector<std::string>& paths = {});

}  // namespace troupe::sim
