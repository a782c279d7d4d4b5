#pragma once
/// When a file is compacted. LMDB reuses free pages, but only a rewrite returns them to the file system.

#include <algorithm>
#include <cstdint>
#include <optional>

namespace troupe::persistence {

/// Fewer free pages than this are not worth a compaction.
inline constexpr std::uint64_t least_compaction_bytes = std::uint64_t{16} << 20;

struct file_usage {
  std::uint64_t size_bytes = 0;
  std::uint64_t reusable_bytes = 0;

  std::uint64_t live_bytes() const { return size_bytes - std::min(size_bytes, reusable_bytes); }
};

/// No transaction is logged during a compaction of the log, so there must be little to copy.
inline bool is_log_worth_compacting(const file_usage& log) {
  constexpr std::uint64_t max_live_bytes = std::uint64_t{40} << 20;
  return log.reusable_bytes >= std::max(least_compaction_bytes, 2 * log.live_bytes()) &&
         log.live_bytes() <= max_live_bytes;
}

/// Updates alone can keep two thirds of a checkpoint's file free, and would need those pages again at once. So the data itself must
/// have halved, unless the file is far larger than updates explain.
class compaction_schedule {
 public:
  /// A tree that is still shrinking, or that soon grows again, is not worth copying yet.
  static constexpr std::int64_t delay_ms = 5'000;

  bool is_due(const file_usage& file, std::int64_t now_ms) {
    // The file of an earlier run may have been full. After a rewrite, the smaller file limits the peak.
    peak_bytes_ = std::clamp(peak_bytes_, file.live_bytes(), file.size_bytes);
    if (file.reusable_bytes < least_compaction_bytes ||
        file.live_bytes() > std::max(peak_bytes_ / 2, file.size_bytes / 8)) {
      sparse_since_ms_.reset();
      return false;
    }
    if (!sparse_since_ms_) sparse_since_ms_ = now_ms;
    return now_ms - *sparse_since_ms_ >= delay_ms;
  }

 private:
  std::uint64_t peak_bytes_ = UINT64_MAX;
  std::optional<std::int64_t> sparse_since_ms_;
};

}  // namespace troupe::persistence
