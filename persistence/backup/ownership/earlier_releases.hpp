#pragma once
/// The adapter for data and backups without epoch ids (below feature level 7), or even without a history id (below level 5).
/// Their relation is `unknown`, so circumstances have to show whose they are. Nothing here is needed for other data.

#include "persistence/backup/ownership/admission.hpp"

namespace troupe::backup {

/// A history of which only the end is known.
epoch_chain epochs_without_ids(zxid_t last);
/// The epochs of a base backup, for a comparison with `ours`.
epoch_chain comparable_epochs(const manifest&, const epoch_chain& ours);

struct earlier_backups {
  const store& repository;
  const contents& all;
  std::optional<std::uint64_t> repository_id;
  const write_request& request;
  const zab::history_identity& writer;

  /// The writer has the id of the newest backup, remembers the repository, or took that backup.
  bool are_writers() const;
  bool are_remembered() const;
  /// The writer's ensemble was restored from a backup in this repository that had no history id.
  bool are_writers_parent() const;
  /// A cron job of an earlier release has recorded nothing that could link it to its backups, and must keep working.
  bool may_be_writers() const;
  /// Throws persistence::storage_error if the name of the ensemble or the time of its last transaction speaks against the writer.
  void require_no_contradiction() const;
};

}  // namespace troupe::backup
