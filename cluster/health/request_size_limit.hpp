#pragma once
/// The largest request that the free memory has room for. A request cannot be split or slowed down once it is on its way, so a
/// `max-request-size` above the default counts only as far as this node and every member could hold all copies of such requests.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "cluster/health/node_health.hpp"

namespace troupe::health {

class request_size_limit {
 public:
  /// The default of max-request-size. The least shares in cluster/memory_shares.hpp cover it.
  static constexpr std::uint64_t least_bytes = std::uint64_t{1} << 20;
  /// Large requests take free memory while they pass, which must not be a reason to refuse the next one. So the best value of
  /// the last one or two periods counts.
  static constexpr std::int64_t period_ms = 5'000;

  struct measurement {
    std::uint64_t own_free_bytes = unlimited;
    std::uint64_t voters_free_bytes = unlimited;  ///< 0: unknown
    std::uint64_t tree_bytes = 0;
    std::size_t members = 1;
    std::uint64_t smallest_member_free_bytes = unlimited;  ///< an estimate from its `memory`, which no load changes
  };

  /// Nothing: the free memory of the voters is not known yet.
  std::optional<std::uint64_t> update(const measurement& now, std::int64_t now_ms) {
    const bool begins_period = now_ms >= period_ends_ms_;
    if (begins_period) period_ends_ms_ = now_ms + period_ms;
    const auto free_bytes = std::min({own_.update(now.own_free_bytes, now.tree_bytes, begins_period),
                                      voters_.update(now.voters_free_bytes, now.tree_bytes, begins_period),
                                      now.smallest_member_free_bytes});
    if (now.voters_free_bytes == 0 && voters_.best() == 0) return std::nullopt;
    if (free_bytes == unlimited) return unlimited;
    // The leader holds one request of every member twice, beside its own buffers, its log and its checkpoint.
    const auto copies = 10 + 2 * now.members;
    return std::max(least_bytes, free_bytes / copies);
  }

 private:
  /// It remembers the free memory together with the tree, so that the growth of the tree counts at once.
  struct best_free_memory {
    std::uint64_t update(std::uint64_t free_bytes, std::uint64_t tree_bytes, bool begins_period) {
      if (begins_period) earlier = std::exchange(current, 0);
      if (free_bytes != 0 && free_bytes != unlimited) current = std::max(current, free_bytes + tree_bytes);
      return best() == 0 ? unlimited : best() - std::min(best(), tree_bytes);
    }
    std::uint64_t best() const { return std::max(earlier, current); }

    std::uint64_t earlier = 0;
    std::uint64_t current = 0;
  };

  best_free_memory own_;
  best_free_memory voters_;
  std::int64_t period_ends_ms_ = 0;
};

}  // namespace troupe::health
