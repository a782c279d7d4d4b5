#pragma once
/// Finds how many bytes can be in flight before the queues of links and disks double the time of a commit. As in TCP's BBR,
/// that is twice the commit rate times the base latency, which is the time of a commit without a queue.
///
/// One transaction is timed at a time. A flood never lets the queues drain, so its own latency would pass for the base, and the
/// window would grow for ever. Therefore a small write occasionally travels alone, as a probe.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "cluster/commit/pipeline/pipeline_load.hpp"

namespace troupe::commit {

class delay_window {
 public:
  /// 0 until the first probe is applied.
  std::size_t bytes() const { return bytes_; }
  /// The next write must wait while a probe is in flight, or if it is to be the probe and other writes are in flight.
  bool holds_back(bool may_probe, const pipeline_load&) const;

  void on_prepared(bool may_probe, const pipeline_load& before, const pipeline_load& after);
  void on_applied(const pipeline_load&);

 private:
  struct round_trip {
    std::uint64_t transaction;
    std::int64_t began_us;
    bool is_probe;
    std::size_t prepared_bytes;  ///< since it began
  };

  std::optional<round_trip> timed_;
  std::uint64_t newest_ = 0;
  std::int64_t next_probe_us_ = INT64_MIN;
  std::optional<std::int64_t> base_us_;   ///< the least latency since the last probe but one
  std::optional<std::int64_t> least_us_;  ///< since the last probe
  std::size_t bytes_ = 0;
};

}  // namespace troupe::commit
