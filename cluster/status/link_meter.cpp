#include "cluster/status/link_meter.hpp"

#include <algorithm>

namespace troupe::status {

void link_meter::on_report(node_id self, const node_report& of_peer, std::int64_t now_us) {
  heard_us_ = now_us;
  peer_sent_us_ = of_peer.sent_us;
  const auto link = std::ranges::find(of_peer.links, self, &link_report::peer);
  if (link != of_peer.links.end() && link->echo_us != 0)
    round_trip_us_ = std::max<std::int64_t>(now_us - link->echo_us, 1);
}

link_report link_meter::measure(node_id peer, bool connected, const segment_totals& totals, std::int64_t now_us) {
  if (!connected) {
    peer_sent_us_.reset();
    round_trip_us_ = 0;
  }
  if (!heard_us_) heard_us_ = now_us;
  const auto silent_us = now_us - *heard_us_;
  return {peer,
          connected,
          silent_us / 1000,
          round_trip_us_,
          loss_percent(totals, now_us),
          peer_sent_us_ ? *peer_sent_us_ + silent_us : 0};
}

std::uint8_t link_meter::loss_percent(const segment_totals& now, std::int64_t now_us) {
  constexpr std::int64_t window_us = 30'000'000;
  constexpr std::int64_t sample_distance_us = 1'000'000;
  // A single outage until peer-timeout causes fewer.
  constexpr std::uint64_t least_retransmissions = 8;
  if (samples_.empty() || now_us - samples_.back().at_us >= sample_distance_us) samples_.push_back({now_us, now});
  while (now_us - samples_.front().at_us > window_us) samples_.pop_front();
  const auto& before = samples_.front().totals;
  const auto retransmitted = now.retransmitted - before.retransmitted;
  if (retransmitted < least_retransmissions) return 0;
  return static_cast<std::uint8_t>(100 * retransmitted / std::max(now.sent - before.sent, retransmitted));
}

}  // namespace troupe::status
