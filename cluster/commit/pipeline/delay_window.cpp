#include "cluster/commit/pipeline/delay_window.hpp"

#include <algorithm>

namespace troupe::commit {

namespace {

constexpr double latency_factor = 2;
/// A probe idles the pipeline for about two round trips, so probes cost a hundredth of the throughput.
constexpr std::int64_t round_trips_per_probe = 200;
constexpr std::int64_t min_probe_interval_us = 1'000'000;
constexpr std::int64_t max_probe_interval_us = 10'000'000;

}  // namespace

bool delay_window::holds_back(bool may_probe, const pipeline_load& load) const {
  if (timed_ && timed_->is_probe) return load.applied < timed_->transaction;
  return may_probe && load.now_us >= next_probe_us_ && load.applied < newest_;
}

void delay_window::on_prepared(bool may_probe, const pipeline_load& before, const pipeline_load& after) {
  const bool is_probe = may_probe && after.now_us >= next_probe_us_;
  // A sync or a failed write measures nothing, and a series of them must not drain the pipeline each time.
  if (is_probe) next_probe_us_ = after.now_us + min_probe_interval_us;
  if (after.transactions == before.transactions) return;
  newest_ = after.newest();
  if (is_probe || !timed_) timed_ = round_trip{newest_, after.now_us, is_probe, 0};
  timed_->prepared_bytes += after.cost() - before.cost();
}

void delay_window::on_applied(const pipeline_load& load) {
  if (!timed_ || load.applied < timed_->transaction) return;
  const auto trip = *timed_;
  timed_.reset();
  const auto latency_us = load.now_us - trip.began_us;
  if (trip.is_probe) {
    // One probe that meets a stalled disk does not raise the base.
    base_us_ = std::min(least_us_.value_or(latency_us), latency_us);
    least_us_ = latency_us;
    next_probe_us_ =
        load.now_us + std::clamp(*base_us_ * round_trips_per_probe, min_probe_interval_us, max_probe_interval_us);
    return;
  }
  if (!base_us_ || latency_us <= 0) return;
  base_us_ = std::min(*base_us_, latency_us);
  least_us_ = std::min(*least_us_, latency_us);
  const auto rate = static_cast<double>(trip.prepared_bytes) / static_cast<double>(latency_us);
  const auto target_bytes = static_cast<std::size_t>(latency_factor * rate * static_cast<double>(*base_us_));
  bytes_ = (bytes_ + target_bytes) / 2;  // Commits come in batches, so single round trips vary.
}

}  // namespace troupe::commit
