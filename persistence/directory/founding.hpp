#pragma once
/// A data directory that begins with a state from elsewhere: an import, a backup.
///
/// It belongs to nobody yet: the first node that starts on it makes it its own, whatever its id and ensemble. So the same
/// state can be given to every node of an ensemble, or to one of them, from which the others fetch it.
///
/// Everything is made in DIR/unfinished and moved to its place at the end. Until then no node starts there, and another
/// founding begins anew.

#include <filesystem>
#include <functional>

#include "cluster/members/history_identity.hpp"
#include "persistence/directory/storage.hpp"

namespace troupe::persistence {

/// The data gets a random identity without ancestors. DIRECTORY is created, or is empty. `fill` writes the checkpoint. `epoch`: the last one whose leader may have written
/// something, at least 1. Reads what was written, and verifies it. Throws storage_error, and leaves the directory as it was.
void found_directory(const std::filesystem::path& directory, epoch_t epoch,
                     const std::function<void(state_store&)>& fill);

/// The history that data belongs to, and the restore or recovery that began it.
struct lineage {
  zab::history_identity history{};  ///< history_file.hpp
  std::string mark{};               ///< ensemble_mark.hpp; empty: there was none
};

/// The same for restored or recovered data, whose lineage `fill` returns.
/// `among_others`: other directories get the same state, so no configuration file may let this one decide alone (origin.hpp).
/// The first leader takes an epoch above both `epoch` and `accepted_epoch`.
void found_marked_directory(const std::filesystem::path& directory, epoch_t epoch,
                            const std::function<lineage(state_store&)>& fill, bool among_others = false,
                            epoch_t accepted_epoch = 0);

/// Throws storage_error unless the directory is empty, or can be made: asked of all before the first is founded.
void require_foundable(const std::filesystem::path& directory);

/// Throws storage_error if a founding did not come to its end.
void refuse_unfinished(const std::filesystem::path& directory);

/// True if it was founded and no node has started on it.
bool belongs_to_nobody(const std::filesystem::path& directory);

}  // namespace troupe::persistence
