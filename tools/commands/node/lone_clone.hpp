#pragma once
/// One directory of an ensemble, copied to a machine whose file lists no other node, serves standalone, as in ZooKeeper.

#include "actors/config/configuration.hpp"

namespace troupe::tools {

/// Recovers such a directory in place, with a mark by which it never fences the original, and never takes its repository.
/// Undoes that if the file turns out to have been wrong. Does nothing for any other directory. Throws persistence::storage_error.
void detach_lone_clone(const node_config& file);

}  // namespace troupe::tools
