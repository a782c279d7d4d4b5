#include "persistence/log/sync_overlap.hpp"

#include <algorithm>

#include "persistence/store/background_sync.hpp"

namespace troupe::persistence {

std::size_t sync_overlap::limit() const { return pause_ == 0 && usual_us_ >= slow_sync_us_ ? sync_lanes : 1; }

void sync_overlap::on_sync(std::int64_t took_us, bool has_overlapped) {
  if (!has_overlapped) return add_sample(took_us);
  if (pause_ != 0) return;
  // Without overlap, a write waits for about half a sync before its own.
  const bool is_slow = 2 * took_us > 3 * usual_us_;
  excess_ = std::max(excess_ + (is_slow ? 1 : -1), 0);
  ++overlapped_;
  if (excess_ < max_excess && overlapped_ < syncs_between_samples) return;
  pause_ = excess_ == max_excess ? paused_syncs : samples;
  excess_ = 0;
  overlapped_ = 0;
}

void sync_overlap::add_sample(std::int64_t took_us) {
  std::shift_right(samples_us_.begin(), samples_us_.end(), 1);
  samples_us_.front() = took_us;
  auto sorted = samples_us_;
  std::ranges::sort(sorted);
  usual_us_ = sorted[samples / 2];
  pause_ = std::max(pause_ - 1, 0);
}

}  // namespace troupe::persistence
