#pragma once
/// Decides when a leader transfers leadership, and to which node: away from a slow or nearly full disk, or to a preferred node.
///
/// Three rules keep leadership from flapping. The fault must have lasted. The followers without that fault must be a quorum,
/// or the new leader would depend on the same disk. And a transfer waits for some time after the previous one.

#include <cstdint>
#include <optional>

#include "cluster/health/ensemble_health.hpp"
#include "cluster/health/leader_preference.hpp"

namespace troupe::health {

struct transfer {
  enum class reason : std::uint8_t { slow_disk, low_space, stalled_checkpoint, priority };
  node_id to = 0;
  reason why = reason::slow_disk;
};

class transfer_policy {
 public:
  /// The usual pause between two transfers is this many times the sync timeout.
  static constexpr std::int64_t pause_factor = 12;

  explicit transfer_policy(std::int64_t sync_timeout_ms) : sync_timeout_ms_(sync_timeout_ms) {}

  /// This node has seen a transfer, in any role and for any reason.
  void on_transfer(std::int64_t now_ms) { transferred_ms_ = now_ms; }
  /// Leading, at each tick. A transfer that is returned counts as begun.
  std::optional<transfer> decide(const ensemble_health&, const zab::membership&, std::int64_t now_ms);

 private:
  bool has_paused(std::int64_t pause_ms, std::int64_t now_ms) const;
  std::optional<transfer> choose(const ensemble_health&, const zab::membership&, std::int64_t now_ms) const;

  std::int64_t sync_timeout_ms_;
  std::optional<std::int64_t> transferred_ms_;
  std::optional<std::int64_t> low_since_ms_;
  leader_preference preference_{sync_timeout_ms_};
};

}  // namespace troupe::health
