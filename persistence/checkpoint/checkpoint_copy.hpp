#pragma once
/// Writes a tree that has changed since its checkpoint to another store. Each row is written once, and only a few megabytes of rows
/// are in memory at a time.

#include <functional>

#include "persistence/checkpoint/lmdb_state.hpp"

namespace troupe::persistence {

using row_visitor = std::function<void(const stored_entry&)>;
/// Visits all rows of a checkpoint in the order of its file, and throws if one of them is corrupt.
using row_source = std::function<void(const row_visitor&)>;

/// `changed` was loaded from `base`, and no changes were taken from it since; this function takes them all. `into` gets the result as
/// an install, so a failure or a crash leaves it as it was. For a large tree another thread reads `base` and `changed`; `into` and the
/// progress are called only from this thread.
void copy_checkpoint(const row_source& base, tree::database& changed, state_store& into, const progress& = no_progress);
void copy_checkpoint(lmdb_state& base, tree::database& changed, state_store& into, const progress& = no_progress);

}  // namespace troupe::persistence
