#pragma once
/// The last step of a graceful stop. Every node takes it, because the worker's node may have stopped first, or may not have heard of the
/// last commits.

#include "actors/admin/backup_stats.hpp"
#include "actors/backup/backup_process.hpp"

namespace troupe::actors {

/// Runs a backup process that archives the log up to `applied`, and waits for it for a few seconds. The node's actors must have ended.
/// `started_ms`: when the node started, since 1970.
void archive_last_transactions(const backup_process_settings&, const backup_stats&, zxid_t applied,
                               std::int64_t started_ms);

}  // namespace troupe::actors
