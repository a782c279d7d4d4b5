#pragma once
/// Decides whether the leader's next batch waits for the commit of the previous one, or only for the leader's own sync.
///
/// On a fast network the followers are still syncing when the leader's sync ends. A batch that leaves then only queues at
/// their disks. If it waits for the commit, it grows, and it shares a packet with the commit. On a slow network that wait
/// would add a round trip, so batches overlap there. No clock is needed to tell the two apart: only on a fast network do the
/// followers sometimes finish before the leader's own disk.

#include <utility>

#include "schema/ids.hpp"

namespace troupe::zab {

class batch_pacing {
 public:
  /// For how many of the leader's syncs one early commit counts.
  static constexpr int remembered_syncs = 16;

  bool waits_for_commit() const { return syncs_left_ > 0; }

  /// `is_committed`: the records of this sync of the leader need no further acknowledgement.
  void on_own_sync(bool is_committed) {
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
  int syncs_left_ = 0;
  zxid_t committed_at_tick_ = 0;
};

}  // namespace troupe::zab
