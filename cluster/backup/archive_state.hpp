#pragma once
/// What the backup repository holds, as the node that takes the backups last reported it. Every node keeps a copy.

#include <cstdint>
#include <string>

#include "cluster/backup/catalog.hpp"
#include "schema/ids.hpp"

namespace troupe::backup {

/// The numbers are sent to peers and saved, so new values go last.
enum class problem_kind : std::uint8_t {
  unknown,  ///< reported by another release: the text may quote the operator's commands
  other,
  repository_access,
  repository_missing,
  foreign_repository,  ///< the node lags behind the archive, and does not catch up
  key_mismatch,
  disk_space,
  corrupted_backup,
  unreachable_here,  ///< only in the status of a node that could not take over the backups
  faulty_operation,  ///< one operation of the repository does not work, and the text names it
};

/// Times are since 1970; 0 means never.
struct archive_state {
  // ---- the repository
  std::uint64_t repository_id = 0;  ///< 0: the ensemble has not used a repository yet
  std::uint32_t location = 0;       ///< checksum of the configured address at which that id was found
  bool unavailable = false;         ///< it is missing or unreadable, or the node lags behind it
  std::int64_t checked_ms = 0;      ///< when its listing was last compared with this state

  // ---- the newest base backup and the log after it
  std::string base_name{};  ///< empty: there is none
  std::int64_t base_ms = 0;
  zxid_t restorable_from = 0;
  zxid_t archived = 0;           ///< the recovery point: the last transaction that a restore reaches
  std::int64_t archived_ms = 0;  ///< when that transaction was made
  zxid_t log_end = 0;  ///< of the archived log; above `archived` while the base backup that it follows is being taken
  std::uint32_t gaps = 0;  ///< in the archived log, including those that a later base backup has closed

  // ---- restore tests
  std::int64_t verified_ms = 0;
  std::int64_t verify_after_ms = 0;        ///< none starts earlier, because the last one was interrupted or skipped
  bool verify_skipped = false;             ///< the last one did not fit into memory
  std::uint32_t failed_verifications = 0;  ///< since the last one that passed
  std::int64_t verification_failed_ms = 0;
  bool corrupted = false;  ///< the newest base backup, or the log after it, failed its restore test

  // ---- the work
  bool busy = false;  ///< with a base backup or a restore test
  std::uint64_t failures = 0;
  std::uint32_t consecutive_failures = 0;
  std::string problem{};  ///< the last failure; empty once an attempt has succeeded
  problem_kind cause = problem_kind::unknown;

  backup::catalog catalog{};

  // ---- the timeline (persistence/backup/ownership/admission.hpp)
  std::uint64_t lease_token = 0;  ///< 0: not known. A copy of a data directory does not inherit it
  std::string other_head{};       ///< the newest timeline that competes with the ensemble's; empty: there is none

  /// Every transaction from `restorable_from` to `archived` can be restored.
  bool restorable() const { return archived != 0 && !unavailable && !corrupted; }
  bool operator==(const archive_state&) const = default;
};

}  // namespace troupe::backup
