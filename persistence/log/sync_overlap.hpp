#pragma once
/// Decides how many syncs of the journal may be in flight.
///
/// Networked block storage serves several syncs at once, so a write saves the wait for the sync before it. A disk that serves one
/// at a time would instead queue them, and small batches would take the place of one large batch: the throughput of 32 clients
/// falls by more than half. Only the times of the syncs tell the two kinds apart. Syncs therefore overlap until overlapping ones are
/// found to be slow, and are tried again after a pause.

#include <array>
#include <cstddef>
#include <cstdint>

namespace troupe::persistence {

class sync_overlap {
 public:
  /// The usual time of a sync is the median of so many that did not overlap.
  static constexpr int samples = 9;
  /// The pause begins when slow overlapping syncs outnumber the others by so many. One stall of the disk delays fewer.
  static constexpr int max_excess = 8;
  /// The length of that pause. A failed trial costs about as much time as `max_excess` syncs.
  static constexpr int paused_syncs = 1024;
  /// After so many overlapping syncs the usual time is measured anew, because a steady load may leave no sync alone.
  static constexpr int syncs_between_samples = 4096;

  /// Syncs that are faster than `slow_sync_us` do not overlap, because the hand-off to another thread would eat the gain.
  explicit sync_overlap(std::int64_t slow_sync_us) : slow_sync_us_(slow_sync_us) {}

  std::size_t limit() const;
  /// `has_overlapped`: another sync was in flight at some time during this one.
  void on_sync(std::int64_t took_us, bool has_overlapped);

 private:
  void add_sample(std::int64_t took_us);

  std::int64_t slow_sync_us_;
  std::array<std::int64_t, samples> samples_us_{};  ///< the newest is first
  std::int64_t usual_us_ = 0;
  int excess_ = 0;
  int overlapped_ = 0;  ///< since the last pause
  int pause_ = 0;       ///< the number of syncs that must still run alone
};

}  // namespace troupe::persistence
