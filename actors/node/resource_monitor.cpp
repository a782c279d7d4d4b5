#include "actors/node/resource_monitor.hpp"

#include <spdlog/spdlog.h>

#include <string>

namespace troupe::actors {

namespace {

constexpr std::int64_t refused_watches_log_ms = 10'000;

void log_health_change(node_stats& stats, spdlog::level::level_enum level, const std::string& text) {
  spdlog::log(level, "{}", text);
  stats.events.add(recent_event::kind::node, 0, "reports: " + text);
}

}  // namespace

health::node_health resource_monitor::measure(std::uint64_t log_bytes) {
  auto& meters = ctx_.stats.resources;
  use_.tree = meters.tree_bytes;
  use_.watches = meters.watch_bytes;
  use_.events = meters.event_bytes;
  use_.buffers = log_bytes + meters.peer_output_bytes;
  for (const auto& thread : ctx_.stats.of_clients) use_.buffers += thread.buffered_bytes;
  use_.resident = ctx_.around->resident_bytes();
  const auto allowed = budget_.update(use_);
  meters.overhead_bytes = allowed.overhead_bytes;
  meters.buffer_bytes = use_.buffers;
  meters.watch_limit_bytes = allowed.watch_bytes;
  meters.restored_watch_limit_bytes = allowed.restored_watch_bytes;

  health::node_health now;
  now.disk_space = meters.disk_space;
  now.disk_free_bytes = ctx_.stats.disk_free;
  now.memory = allowed.level;
  now.memory_used_bytes = allowed.used_bytes;
  now.memory_limit_bytes = ctx_.config.memory_bytes;
  now.tree_limit_bytes = allowed.tree_bytes;
  return now;
}

void resource_monitor::publish(const health::node_health& now) {
  log_refused_watches();
  if (now == published_) return;
  const auto is_slow = [](const health::node_health& one) { return one.disk_speed == health::state::critical; };
  if (is_slow(now) != is_slow(published_)) log_disk_speed(now.disk_speed);
  if (now.memory != published_.memory) log_memory(now);
  published_ = now;
  ctx_.stats.others.set_own_health(now);
}

void resource_monitor::log_disk_speed(health::state speed) const {
  const auto directory = ctx_.config.data_dir.string();
  if (speed != health::state::critical)
    return log_health_change(ctx_.stats, spdlog::level::info, fmt::format("the disk of {} is fast again", directory));
  log_health_change(ctx_.stats, spdlog::level::warn,
                    fmt::format("the disk of {} is slow: writes of the transaction log keep taking longer than {} ms "
                                "(slow-disk); check the disk and what else uses it",
                                directory, ctx_.config.slow_disk_ms));
}

void resource_monitor::log_memory(const health::node_health& now) const {
  const auto use =
      fmt::format("{} of {} MiB are in use (tree {}, watches {}, events {}, buffers {}, overhead {})",
                  now.memory_used_bytes >> 20, now.memory_limit_bytes >> 20, use_.tree >> 20, use_.watches >> 20,
                  use_.events >> 20, use_.buffers >> 20, ctx_.stats.resources.overhead_bytes >> 20);
  if (now.memory == health::state::ok)
    return log_health_change(ctx_.stats, spdlog::level::info, "memory is sufficient again: " + use);
  const bool is_full = now.memory == health::state::critical;
  log_health_change(
      ctx_.stats, is_full ? spdlog::level::err : spdlog::level::warn,
      fmt::format("memory is {}: {}. New znodes and watches are refused at {}%; delete znodes, or raise `memory`",
                  is_full ? "full" : "nearly full", use, health::memory_budget::limit_percent));
}

void resource_monitor::log_refused_watches() {
  const std::uint64_t refused = ctx_.stats.resources.watches_refused;
  if (refused == logged_watches_refused_ || ctx_.monotonic_ms() < log_watches_again_ms_) return;
  log_health_change(
      ctx_.stats, spdlog::level::warn,
      fmt::format("refused {} watches (SYSTEMERROR): watches take {} MiB, and this node has no room for more; "
                  "find their clients with `wchc`, or raise `memory`",
                  refused - logged_watches_refused_, use_.watches >> 20));
  logged_watches_refused_ = refused;
  log_watches_again_ms_ = ctx_.monotonic_ms() + refused_watches_log_ms;
}

}  // namespace troupe::actors
