#pragma once
/// One directory of an ensemble, copied to a machine whose file lists no other node, serves standalone, as in ZooKeeper.

#include "actors/config/configuration.hpp"

namespace troupe::tools {

/// Recovers such a directory in place as a drill, so that it never joins or fences the original, and never takes its repository.
/// Does nothing for any other directory. Throws persistence::storage_error.
void detach_lone_clone(const node_config& file);

}  // namespace troupe::tools
