#pragma once
/// Which base backups and log files a repository retains. Pure.

#include <set>
#include <vector>

#include "persistence/backup/repository/store.hpp"

namespace troupe::backup {

struct retention {
  std::size_t keep = 0;              ///< the newest base backups
  std::int64_t younger_than_ms = 0;  ///< these are retained too
  /// The first backup of each of the last `keep` such periods that have any is retained too, because backups that are taken out of turn
  /// must not drive out those of the days before. 0: none is.
  std::int64_t period_ms = 0;
  std::size_t keep_log = 0;  ///< only so many of the newest retained backups keep their log; 0: all do
};

/// A base backup that is in neither list is retained without a claim to its log, by `keep_log` or by a pin.
struct retention_plan {
  std::vector<manifest> expired;   ///< oldest first
  std::vector<manifest> with_log;  ///< oldest first
  std::vector<log_piece> unneeded_log;
  std::set<series_id> spared;  ///< other heads, timelines whose writer may still run, and the parents of both
  std::set<series_id> ended;   ///< no base backup is left of these, and their writer will add none

  /// The log of this listing is retained after this transaction. Nothing if none of its backups keeps its log.
  std::optional<zxid_t> log_horizon(const contents&) const;
};

/// For the writer of the listing's series. The backups of retired timelines that it has not inherited count as the oldest.
retention_plan plan_retention(const contents&, const retention&, std::int64_t now_ms);

}  // namespace troupe::backup
