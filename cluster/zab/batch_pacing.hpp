#pragma once
/// Decides whether the leader's next batch waits for the commit of the previous one, for the leader's own sync, or not at all.
///
/// On a fast network the followers are still syncing when the leader's sync ends. A batch that leaves then only queues at
/// their disks. If it waits for the commit, it grows, and it shares a packet with the commit. On a slow network that wait
/// would add a round trip, so batches overlap there. No clock is needed to tell the two apart: only on a fast network do the
/// followers sometimes finish before the leader's own disk.
///
/// Where a sync costs far more than a message, either wait leaves the followers' disks idle. Proposals then leave at once, and each
/// log writer makes its own batches. Under a heavy load the disks are busy anyway, and larger batches save CPU time.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "schema/ids.hpp"

namespace troupe::zab {

class batch_pacing {
 public:
  /// For how many of the leader's syncs one commit ahead of its disk, or one fast or large sync, counts.
  static constexpr int remembered_syncs = 16;
  /// From so many records in one sync on, the load counts as heavy.
  static constexpr std::int64_t large_batch = 64;

  explicit batch_pacing(std::int64_t slow_sync_us) : slow_sync_us_(slow_sync_us) {}

  bool has_heavy_load() const { return has_heavy_load_; }
  bool waits_for_commit() const { return syncs_left_ > 0 && !sends_at_once(); }
  bool waits_for_sync(std::int64_t unsynced_records) const {
    return unsynced_records >= (sends_at_once() ? large_batch : 1);
  }

  /// `is_committed`: the records of this sync of the leader need no further acknowledgement.
  void on_own_sync(zxid_t durable, std::int64_t sync_us, bool is_committed) {
    const auto records = durable - std::max(std::exchange(durable_, durable), make_zxid(epoch_of(durable), 0));
    has_heavy_load_ = records >= large_batch;
    const bool is_slow_and_small = sync_us >= slow_sync_us_ && !has_heavy_load_;
    slow_in_a_row_ = is_slow_and_small ? std::min(slow_in_a_row_ + 1, remembered_syncs) : 0;
    if (is_committed)
      syncs_left_ = remembered_syncs;
    else if (syncs_left_ > 0)
      --syncs_left_;
  }

  /// A tick without a commit means that the leader is idle, or that the followers have become slow.
  void tick(zxid_t committed) {
    if (std::exchange(committed_at_tick_, committed) == committed) syncs_left_ = 0;
  }

 private:
  bool sends_at_once() const { return slow_in_a_row_ == remembered_syncs; }

  std::int64_t slow_sync_us_;
  bool has_heavy_load_ = false;
  int slow_in_a_row_ = 0;
  zxid_t durable_ = 0;
  int syncs_left_ = 0;
  zxid_t committed_at_tick_ = 0;
};

}  // namespace troupe::zab
