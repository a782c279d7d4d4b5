#pragma once
/// Applies the transaction log to a tree that nobody reads meanwhile. Only a few batches of records are in memory at a time.

#include <span>

#include "base/progress.hpp"
#include "cluster/tree/database.hpp"
#include "persistence/store/log_store.hpp"
#include "persistence/store/replayed_log.hpp"

namespace troupe::persistence {

/// Applies one record of a log to the tree.
void apply_record(tree::database&, const log_record&, std::vector<tree::applied_change>&);

/// The same as apply_record for each, but faster. Throws storage_error once the tree has a feature level that this release lacks.
void apply_records(tree::database&, std::span<const log_record>);

/// Applies the records after the tree's zxid and up to `last`. Another thread reads and verifies a long log. The replay ends before a
/// batch with a corrupt record, and the log stays usable, so that the caller can repair or report that record. The progress counts
/// transactions. Throws what apply_records throws: std::logic_error if a transaction does not fit the tree.
replayed_log replay_log(log_store&, tree::database&, zxid_t last, const progress& = no_progress);

}  // namespace troupe::persistence
