#pragma once
/// The part of founding.hpp that works on any medium.

#include "persistence/directory/founding.hpp"

namespace troupe::persistence {

/// Writes every file of a founded directory except its identity, and returns the feature level of the checkpoint.
level_t write_founded_files(const storage_settings& where, medium&, epoch_t epoch,
                            const std::function<lineage(state_store&)>& fill, bool among_others,
                            epoch_t accepted_epoch);

}  // namespace troupe::persistence
