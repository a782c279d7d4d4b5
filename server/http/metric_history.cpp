#include "server/http/metric_history.hpp"

#include <algorithm>
#include <limits>

namespace troupe::http {

namespace {

constexpr float unknown_value = std::numeric_limits<float>::quiet_NaN();
/// The requests of a longer silence do not belong to the step in which it ends.
constexpr std::int64_t longest_report_interval_ms = 10'000;
constexpr std::int64_t replaceable_after_ms = 60'000;

metric_history::point unknown_point() {
  metric_history::point values;
  values.fill(unknown_value);
  return values;
}

}  // namespace

metric_history::ring::ring(const range& of) : points_(static_cast<std::size_t>(of.steps), unknown_point()) {}

void metric_history::ring::add(std::int64_t step, const sample& values) {
  if (step != last_step_) {
    const auto oldest = step - static_cast<std::int64_t>(points_.size()) + 1;
    for (auto skipped = std::max(last_step_ + 1, oldest); skipped < step; ++skipped)
      points_[index_of(skipped)] = unknown_point();
    last_step_ = step;
    sums_ = {};
  }
  auto& means = points_[index_of(step)];
  for (std::size_t i = 0; i < metric_count; ++i) {
    sums_[i].amount += values[i].amount;
    sums_[i].weight += values[i].weight;
    means[i] = sums_[i].weight > 0 ? static_cast<float>(sums_[i].amount / sums_[i].weight) : unknown_value;
  }
}

metric_history::point metric_history::ring::at(std::int64_t step) const {
  const bool is_kept = step >= 0 && step <= last_step_ && last_step_ - step < static_cast<std::int64_t>(points_.size());
  return is_kept ? points_[index_of(step)] : unknown_point();
}

void metric_history::add(std::int64_t now_ms, const status::ensemble_view& view) {
  for (const auto& node : view.nodes) {
    if (!node.report) continue;
    const auto& report = *node.report;
    auto* history = history_of(node.id, now_ms);
    // A node that hangs stays connected for a while, and its last report stays in the view.
    if (history == nullptr || report.uptime_ms == history->uptime_ms) continue;
    auto values = sample_of(report, *history);
    if (const auto behind = view.lag_of(node.id)) values[lag] = {static_cast<double>(*behind), 1};
    for (std::size_t i = 0; i < ranges.size(); ++i) history->rings[i].add(now_ms / ranges[i].step_ms, values);
    history->heard_ms = now_ms;
    history->uptime_ms = report.uptime_ms;
    history->totals = report.totals;
  }
  note_leader(now_ms, view);
}

/// Null if there is no room. A new node replaces only one that has fallen silent.
metric_history::node_history* metric_history::history_of(node_id id, std::int64_t now_ms) {
  if (!nodes_.contains(id) && nodes_.size() >= max_nodes) {
    const auto heard_earlier = [](const auto& a, const auto& b) { return a.second.heard_ms < b.second.heard_ms; };
    const auto oldest = std::min_element(nodes_.begin(), nodes_.end(), heard_earlier);
    if (now_ms - oldest->second.heard_ms < replaceable_after_ms) return nullptr;
    nodes_.erase(oldest);
  }
  return &nodes_[id];
}

metric_history::sample metric_history::sample_of(const status::node_report& report, const node_history& before) {
  const auto gauge = [](auto value) { return weighted{static_cast<double>(value), 1}; };
  sample values{};
  values[connections] = gauge(report.connections);
  values[outstanding] = gauge(report.outstanding);
  values[watches] = gauge(report.watches);
  values[znodes] = gauge(report.znodes);
  values[memory_bytes] = gauge(report.health.memory_used_bytes);
  // A node that has just started has not measured its disk yet.
  if (report.health.disk_free_bytes != 0 || report.uptime_ms > longest_report_interval_ms)
    values[disk_free_bytes] = gauge(report.health.disk_free_bytes);

  // The totals start again with the node, and after `srst`.
  if (before.uptime_ms < 0 || report.uptime_ms < before.uptime_ms) return values;
  const auto elapsed_ms = report.uptime_ms - before.uptime_ms;
  if (elapsed_ms > longest_report_interval_ms) return values;
  const auto& now = report.totals;
  const auto& then = before.totals;
  if (now.reads < then.reads || now.writes < then.writes || now.fsyncs < then.fsyncs) return values;
  if (now.read_us < then.read_us || now.write_us < then.write_us || now.fsync_us < then.fsync_us) return values;
  const auto rate = [&](std::uint64_t count) {
    return weighted{static_cast<double>(count), static_cast<double>(elapsed_ms) / 1e3};
  };
  const auto latency = [](std::uint64_t us, std::uint64_t count) {
    return weighted{static_cast<double>(us) / 1e3, static_cast<double>(count)};
  };
  values[reads_per_s] = rate(now.reads - then.reads);
  values[writes_per_s] = rate(now.writes - then.writes);
  values[read_ms] = latency(now.read_us - then.read_us, now.reads - then.reads);
  values[write_ms] = latency(now.write_us - then.write_us, now.writes - then.writes);
  values[fsync_ms] = latency(now.fsync_us - then.fsync_us, now.fsyncs - then.fsyncs);
  return values;
}

void metric_history::note_leader(std::int64_t now_ms, const status::ensemble_view& view) {
  const auto leader = view.leader();
  // The leader's own report may not have arrived yet, and a node that is joining still reports its old epoch.
  epoch_t epoch = 0;
  for (const auto& node : view.nodes) {
    if (!node.report) continue;
    if (leader == 0 && last_led_epoch_ == 0) candidates_.insert(node.id);
    if (leader != 0 && node.report->has_leader() && node.report->leader == leader)
      epoch = std::max(epoch, node.report->epoch);
  }
  if (leader == current_.leader && epoch == current_.epoch) return;
  const bool is_witnessed = last_led_epoch_ != 0 || candidates_.contains(leader);
  current_ = {
      .at_ms = now_ms, .leader = leader, .epoch = epoch, .is_same_epoch = leader != 0 && epoch <= last_led_epoch_};
  last_led_epoch_ = std::max(last_led_epoch_, epoch);
  if (!is_witnessed) return;
  if (elections_.size() == max_elections) elections_.pop_front();
  elections_.push_back(current_);
}

metric_history::series metric_history::read(std::size_t range_index, std::int64_t now_ms) const {
  const auto& wanted = ranges.at(range_index);
  const auto first_step = now_ms / wanted.step_ms - wanted.steps + 1;
  series result;
  result.first_ms = first_step * wanted.step_ms;
  for (const auto& [id, history] : nodes_) {
    if (history.heard_ms < result.first_ms) continue;
    auto& points = result.nodes[id];
    points.reserve(static_cast<std::size_t>(wanted.steps));
    for (std::int64_t i = 0; i < wanted.steps; ++i) points.push_back(history.rings[range_index].at(first_step + i));
  }
  return result;
}

}  // namespace troupe::http
