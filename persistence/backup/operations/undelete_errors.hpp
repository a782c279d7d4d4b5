#pragma once
/// Why `undelete` finds no earlier state. It also throws archive_gap, unreachable_moment and ambiguous_time.

#include "persistence/backup/repository/restoring.hpp"

namespace troupe::backup {

/// The ensemble has transactions that are neither in the repository nor in the node's transaction log.
class archive_lags : public archive_gap {
 public:
  using archive_gap::archive_gap;
};

/// The log archive has no deletion of the path.
class no_deletion : public std::runtime_error {
 public:
  using runtime_error::runtime_error;
};

/// Znodes below the path were deleted after the path itself.
class ambiguous_deletion : public std::runtime_error {
 public:
  using runtime_error::runtime_error;
};

/// The log does not show where the deletion of the path began.
class unclear_beginning : public std::runtime_error {
 public:
  unclear_beginning(const std::string& what, zxid_t earliest_choice) : runtime_error(what), earliest(earliest_choice) {}

  zxid_t earliest;  ///< a value for undelete_request::since
};

/// The node has trimmed transactions that the command was about to read.
class node_log_trimmed : public std::runtime_error {
 public:
  using runtime_error::runtime_error;
};

/// The backups are of another ensemble or timeline than the running ensemble.
class foreign_backups : public std::runtime_error {
 public:
  using runtime_error::runtime_error;
};

}  // namespace troupe::backup
