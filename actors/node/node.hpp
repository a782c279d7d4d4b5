#pragma once
/// One node of an ensemble: opens its data, spawns and wires its actors, runs its I/O thread in the calling thread.

#include <caf/actor_system_config.hpp>

#include "actors/config/configuration.hpp"
#include "actors/node/reloader.hpp"

namespace troupe {

/// The node found its data damaged: a new process on the same directory heals (persistence/repair/healing.hpp).
inline constexpr int starts_again = 75;

/// Runs until SIGTERM or SIGINT (returns 0) or until the node must not go on (returns 1 or starts_again; the log says why). Throws
/// persistence::storage_error or std::system_error, in one clear line, when it cannot start.
int run_node(const node_config&, caf::actor_system_config&, const reload_source&);

}  // namespace troupe
