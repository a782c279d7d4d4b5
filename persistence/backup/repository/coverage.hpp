#pragma once
/// Which moments a backup repository can restore, judged by its listing alone. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include "schema/ids.hpp"

namespace troupe::backup {

struct contents;

/// The tree can be restored as of every transaction from `first` to `last`.
struct restorable_range {
  zxid_t first = 0, last = 0;
  std::int64_t first_ms = 0;
  std::int64_t last_ms = 0;  ///< 0: the range ends in a log file, whose name has no time
};

/// The repository shows that history went on after a range, but cannot restore it.
struct gap {
  zxid_t after = 0;           ///< the end of that range
  zxid_t until = 0;           ///< the first missing stretch of the transaction log ends with this transaction
  zxid_t resumes = 0;         ///< the start of the next range. 0: there is none, so a base backup is needed
  bool new_timeline = false;  ///< the next range belongs to a restored or recovered ensemble; no file is missing

  /// True if transactions were archived after the gap and can no longer be restored. False if the log just was not archived until the
  /// next base backup, as with backups that are only taken by hand.
  bool cuts_off_log() const { return until != resumes; }
  /// Judged by the epochs alone: what follows is of a restored or recovered ensemble, so the range itself is complete. That
  /// ensemble archives its log while it takes its first base backup, and may end before it has one.
  bool skips_to_later_timeline() const;
  std::string text() const;
  /// The error message for a request that needs a moment in the gap.
  std::string refusal() const;
};

struct coverage {
  std::vector<restorable_range> ranges;  ///< oldest first
  std::vector<gap> gaps;                 ///< oldest first; at most one after each range

  /// Null unless a range ends with this transaction and a gap follows.
  const gap* gap_after(zxid_t) const;
  /// The gap that no base backup has closed, or null.
  const gap* open_gap() const;
};

/// `known_archived`: a transaction that the repository once held. The listing alone cannot show that the newest files are lost.
coverage coverage_of(const contents&, zxid_t known_archived = 0);

}  // namespace troupe::backup
