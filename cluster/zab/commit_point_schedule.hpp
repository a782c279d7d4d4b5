#pragma once
/// Decides when the commit point is stored for the next start. The stored point may lag, so once per tick is usually enough.

#include <cstdint>

#include "schema/ids.hpp"

namespace troupe::zab {

class commit_point_schedule {
 public:
  enum class occasion : std::uint8_t { before_delivery, after_step, tick };

  commit_point_schedule(zxid_t stored, bool read_only_mode) : stored_(stored), read_only_mode_(read_only_mode) {}

  /// If it returns true, the caller must store `commit_point`.
  bool is_due(occasion now, zxid_t commit_point) {
    if (commit_point <= stored_) return false;
    // After a restart without a quorum, a node in read-only mode must serve all that its clients have seen.
    if (now == occasion::before_delivery && !read_only_mode_) return false;
    // Forks are detected by their committed epochs, so a new epoch is stored at once: the node may stop before its next tick.
    if (now == occasion::after_step && epoch_of(commit_point) == epoch_of(stored_)) return false;
    stored_ = commit_point;
    return true;
  }

 private:
  zxid_t stored_;
  bool read_only_mode_;
};

}  // namespace troupe::zab
