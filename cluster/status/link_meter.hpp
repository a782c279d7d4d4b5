#pragma once
/// Measures this node's end of one peer connection. The round trip is that of the status reports, so it includes proxies and send
/// queues, and needs no common clock.

#include <cstdint>
#include <deque>
#include <optional>

#include "cluster/status/node_report.hpp"

namespace troupe::status {

/// TCP segments with data, over all connections to one peer.
struct segment_totals {
  std::uint64_t sent = 0;
  std::uint64_t retransmitted = 0;
};

class link_meter {
 public:
  void on_report(node_id self, const node_report& of_peer, std::int64_t now_us);
  link_report measure(node_id peer, bool connected, const segment_totals&, std::int64_t now_us);

 private:
  struct sample {
    std::int64_t at_us;
    segment_totals totals;
  };
  std::uint8_t loss_percent(const segment_totals&, std::int64_t now_us);

  std::optional<std::int64_t> heard_us_;
  std::optional<std::int64_t> peer_sent_us_;  ///< of its last report on this connection
  std::int64_t round_trip_us_ = 0;
  std::deque<sample> samples_;
};

}  // namespace troupe::status
