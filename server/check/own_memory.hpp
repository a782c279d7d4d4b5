#pragma once
/// The step of the restart check that compares `memory` with the tree.

#include <sys/types.h>

#include <string>
#include <vector>

#include "server/config/configuration.hpp"

namespace troupe::actors {

/// Only a running node knows the size of its tree, so the result is empty if `node` is not one.
std::vector<std::string> insufficient_memory(const node_config&, pid_t node);

}  // namespace troupe::actors
