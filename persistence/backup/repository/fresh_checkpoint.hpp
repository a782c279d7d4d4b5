#pragma once
/// A base backup is the checkpoint and the log after it, so a long log makes it larger and slower to restore.

#include "persistence/backup/repository/node_log.hpp"

namespace troupe::backup {

/// If the log is long, asks the node for a checkpoint and waits for a limited time. The backup is correct without one, so it is not an
/// error if the node is stopped, short of space, or of an earlier release. `on_wait` is called regularly, and may throw.
void await_fresh_checkpoint(const node_files&, const std::function<void()>& on_wait);

}  // namespace troupe::backup
