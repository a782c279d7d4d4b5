#include "cluster/status/restart_schedule.hpp"

#include <utility>

namespace troupe::status {

void restart_schedule::on_counts(std::uint64_t changes, std::uint64_t requests) {
  if (std::exchange(changes_, changes) != changes) is_wanted_ = true;
  if (std::exchange(report_.requests, requests) != requests) is_wanted_ = true;
}

/// The requests in a peer's first report may be old, and a peer that has restarted counts from zero again.
void restart_schedule::on_peer_report(node_id peer, const restart_report& theirs) {
  auto& known = peer_requests_.try_emplace(peer, theirs.requests).first->second;
  if (std::exchange(known, theirs.requests) < theirs.requests) is_wanted_ = true;
}

bool restart_schedule::begins_check(std::int64_t uptime_ms) {
  const bool retries = report_.last && !report_.last->passes() && uptime_ms - ended_ms_ >= retry_after_ms;
  if (is_running_ || (!is_wanted_ && !retries)) return false;
  is_wanted_ = false;
  is_running_ = true;
  began_ms_ = uptime_ms;
  return true;
}

void restart_schedule::on_result(restart_result result, std::int64_t uptime_ms) {
  result.began_ms = began_ms_;
  report_.last = std::move(result);
  is_running_ = false;
  ended_ms_ = uptime_ms;
}

}  // namespace troupe::status
