#pragma once
/// Counts the requests that the node has refused for lack of memory, from the first one until the cause is gone: the limiting node
/// has more memory or has left the ensemble, or nothing was refused for `quiet_ms`.

#include <cstdint>

#include "cluster/status/ensemble_status.hpp"

namespace troupe::status {

class refusal_meter {
 public:
  static constexpr std::int64_t quiet_ms = 60'000;

  /// `total`: since the node's start. While `shown` says that a voter's memory is full, that finding stands for the refusals.
  refusals update(std::uint64_t total, const ensemble_status& shown, std::int64_t now_ms);

 private:
  refusals recent_;
  std::uint64_t total_ = 0;
  std::int64_t last_refusal_ms_ = 0;
};

/// How much a counter has grown since it last stood still for `refusal_meter::quiet_ms`.
class recent_count {
 public:
  std::uint64_t update(std::uint64_t total, std::int64_t now_ms);

 private:
  std::uint64_t total_ = 0;
  std::uint64_t earlier_ = 0;
  std::int64_t last_change_ms_ = 0;
};

}  // namespace troupe::status
