#pragma once
/// Whether commits reach this node long after its own sync, as they do between regions.
///
/// Reads then do not wait for proposals. Each read of a hot znode would take a round trip, and gain little: the nodes of one site
/// commit at about the same time, and between sites the news of a write travels no faster from client to client than from node to node.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "schema/ids.hpp"

namespace troupe::zab {

class commit_delay {
 public:
  static constexpr std::int64_t long_ms = 5;
  /// So many delays in a row must be long, so that a busy or stalled node does not pass for a distant one.
  static constexpr int samples = 8;

  bool is_long() const { return long_in_a_row_ == samples; }

  /// After each step. One sync is measured at a time.
  void observe(zxid_t durable, zxid_t committed, std::int64_t now_ms) {
    if (std::exchange(durable_, durable) < durable && measured_ == 0) {
      measured_ = durable;
      synced_ms_ = now_ms;
    }
    if (measured_ == 0 || committed < measured_) return;
    measured_ = 0;
    long_in_a_row_ = now_ms - synced_ms_ > long_ms ? std::min(long_in_a_row_ + 1, samples) : 0;
  }

 private:
  zxid_t durable_ = 0;
  zxid_t measured_ = 0;
  std::int64_t synced_ms_ = 0;
  int long_in_a_row_ = 0;
};

}  // namespace troupe::zab
