#pragma once
/// Decisions for supervisors that run the same commands at every start and stop of a node, as Kubernetes does.

#include <cstdint>
#include <string>

#include "cluster/status/findings.hpp"

namespace troupe::operations {

struct restore_verdict {
  enum class action : std::uint8_t { restore, skip, wait };
  action next = action::wait;
  std::string reason{};
};

/// `restore --once`, from what the node itself knows. `wait` means that the other nodes must be asked.
restore_verdict restore_once(const zab::membership& configured, node_id self, bool has_data);

/// An empty node may have lost its disk long after the restore, so it restores only if every other member reports that it is empty too.
restore_verdict restore_once(const zab::membership& configured, node_id self, const status::ensemble_view&);

/// `status --safe-to-stop --wait`: decides how long a node that is not safe to stop is held.
class stop_delay {
 public:
  /// An election must not release the node, but an ensemble that is down gains nothing from it.
  static constexpr std::int64_t outage_ms = 15'000;

  explicit stop_delay(std::int64_t now_ms) : served_ms_(now_ms) {}
  bool keeps_waiting(const zab::membership&, node_id, bool quorum_serves, std::int64_t now_ms);

 private:
  std::int64_t served_ms_;
};

}  // namespace troupe::operations
