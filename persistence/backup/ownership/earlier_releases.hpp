#pragma once
/// The adapter for data and backups without epoch ids (below feature level 7), or even without a history id (below level 5).
/// Their relation is `unknown`, so circumstances have to show whose they are. Nothing here is needed for other data.

#include "persistence/backup/ownership/admission.hpp"

namespace troupe::backup {

/// A history of which only the end is known.
epoch_chain epochs_without_ids(zxid_t last);
/// The epochs of a base backup, for a comparison with `ours`.
epoch_chain comparable_epochs(const manifest&, const epoch_chain& ours);

/// The backup has the history id of the writer or of one of its ancestors, or was taken from this very data directory.
bool has_id_of_writer(const manifest&, const zab::history_identity& writer, const node_files&);
/// The writer's ensemble was restored from a backup in this repository that had no history id.
bool has_parent_without_id(const zab::history_identity& writer, const contents&, std::uint64_t repository_id);

}  // namespace troupe::backup
