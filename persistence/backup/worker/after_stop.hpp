#pragma once
/// A node that stops has a few seconds to archive its last transactions, and an admission takes a request for each base backup. So the
/// node continues the archive without one, whenever the ensemble's worker would have done so too. Pure.

#include "cluster/backup/messages.hpp"
#include "persistence/backup/worker/lease.hpp"

namespace troupe::backup {

/// `started_ms`: when the node started, since 1970.
inline work_order order_after_stop(archive_state known, zxid_t applied, std::int64_t started_ms) {
  known.consecutive_failures = 0;
  // The data may have been reverted or copied while the node was down, so an earlier listing check says nothing about it.
  if (known.checked_ms < started_ms) known.checked_ms = 0;
  return {.committed = applied, .known = std::move(known), .node_stopped = true};
}

/// Whether the last listing check has found nothing wrong, and the next one is not overdue.
inline bool is_recently_admitted(const archive_state& known, std::uint32_t location, std::int64_t now_ms) {
  constexpr std::int64_t max_age_ms = idle_interval_ms + 30'000;
  return known.restorable() && known.problem.empty() && known.lease_token != 0 && known.location == location &&
         known.checked_ms != 0 && now_ms - known.checked_ms <= max_age_ms;
}

}  // namespace troupe::backup
