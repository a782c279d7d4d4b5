#include "actors/core/resource_actor.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

namespace troupe::actors {

resource_actor::resource_actor(caf::actor_config& cfg, caf::execution_unit* host, std::uint64_t memory_bytes,
                               const environment& env, resource_stats& stats, event_log events)
    : isolated_actor(cfg, host, "resources"), env_(env), stats_(stats), events_(events), budget_(memory_bytes) {
  health_.memory_limit_bytes = memory_bytes;
}

caf::behavior resource_actor::make_behavior() {
  return inbox::receive(
      [this](boxed<msg::memory_used>& m) {
        use_.*(m->what) += static_cast<std::uint64_t>(m->change_bytes);
        // Against an old measurement, growth would look like shrinking overhead, and so raise its own limit.
        if (m->what == &health::memory_use::tree || m->what == &health::memory_use::watches) resident_reads_.reset();
        divide_memory();
      },
      [this](boxed<msg::disk_space>& m) {
        health_.disk_space = m->level;
        health_.disk_free_bytes = m->free_bytes;
        divide_memory();
      },
      [this](boxed<msg::ensemble_memory>& m) { ensemble_ = *m; },
      [this](boxed<msg::tick>&) {
        divide_memory();
        announce_free_memory();
      });
}

void resource_actor::announce_free_memory() {
  // Restored watches may fill `memory` completely, so the room that is left for them is the node's free memory.
  const auto limit = sent_watch_limits_.restored_bytes;
  const bool is_limited = limit != health::unlimited;
  msg::free_memory free{limit - std::min(limit, use_.watches),
                        std::min(ensemble_.free_bytes, ensemble_.smallest_member_free_bytes)};
  const auto own_bytes = is_limited ? std::max<std::uint64_t>(free.bytes, 1) : limit;
  const auto fitting = request_size_.update(
      {own_bytes, ensemble_.free_bytes, use_.tree, ensemble_.members, ensemble_.smallest_member_free_bytes},
      env_.monotonic_ms());
  free.request_bytes = fitting.value_or(health::request_size_limit::least_bytes);
  free.knows_request_limit = fitting.has_value();
  stats_.request_limit_bytes = free.request_bytes;
  if (std::exchange(sent_free_, free) == free) return;
  send_to_all(to_.gateways, free);
  if (is_limited) to_.commit.send(free);
}

/// The allocator keeps free pages for some seconds, which saves CPU time. They must not be the reason for a refusal, neither of a
/// znode nor of a large request.
void resource_actor::measure_memory() {
  use_.resident = env_.resident_bytes();
  const auto limit_bytes = health_.memory_limit_bytes;
  const bool has_much_overhead =
      limit_bytes != 0 && use_.resident > use_.tree + use_.watches + use_.events + use_.buffers + limit_bytes / 4;
  if (budget_.level_of(use_.resident) == health::state::ok && !has_much_overhead) return;
  const bool has_grown = use_.resident > resident_after_release_ + limit_bytes / 200;
  if (!has_grown && !releases_.is_due(env_.monotonic_ms())) return;
  env_.release_memory();
  use_.resident = env_.resident_bytes();
  resident_after_release_ = use_.resident;
}

/// Resident memory rises and falls with each checkpoint, which the server log and the alerts should not follow.
void resource_actor::update_level(const health::memory_allowance& allowed) {
  constexpr std::int64_t hold_ms = 3'000;
  const auto now_ms = env_.monotonic_ms();
  if (allowed.level < health_.memory && use_.resident != 0 && now_ms < level_held_until_ms_) return;
  level_held_until_ms_ = now_ms + hold_ms;
  if (allowed.level != health_.memory) log_memory(allowed);
  health_.memory = allowed.level;
}

void resource_actor::divide_memory() {
  if (use_.tree == 0) return;  // Until the commit actor has reported the tree, it would count as overhead.
  if (resident_reads_.is_due(env_.monotonic_ms())) measure_memory();
  const auto allowed = budget_.update(use_);
  stats_.overhead_bytes = allowed.overhead_bytes;
  stats_.buffer_bytes = use_.buffers;
  update_level(allowed);
  health_.memory_used_bytes = allowed.used_bytes;
  health_.tree_limit_bytes = allowed.tree_bytes;
  health_.tree = {use_.tree, use_.oversized_value};
  if (std::exchange(sent_health_, health_) != health_) to_.broadcast.send(health_);
  const msg::watch_limits watches{allowed.watch_bytes, allowed.restored_watch_bytes};
  if (std::exchange(sent_watch_limits_, watches) != watches) to_.notifier.send(watches);
}

void resource_actor::log_memory(const health::memory_allowance& allowed) const {
  const auto use = fmt::format("{} of {} MiB are in use (tree {}, watches {}, events {}, buffers {}, overhead {})",
                               allowed.used_bytes >> 20, health_.memory_limit_bytes >> 20, use_.tree >> 20,
                               use_.watches >> 20, use_.events >> 20, use_.buffers >> 20, allowed.overhead_bytes >> 20);
  auto level = spdlog::level::info;
  auto text = "memory is sufficient again: " + use;
  if (allowed.level != health::state::ok) {
    const bool is_full = allowed.level == health::state::critical;
    level = is_full ? spdlog::level::err : spdlog::level::warn;
    text = fmt::format("memory is {}: {}. New znodes and watches are refused at {}%; delete znodes, or raise `memory`",
                       is_full ? "full" : "nearly full", use, health::memory_budget::limit_percent);
    if (allowed.reserve_bytes != 0)
      text += fmt::format(". {} MiB more are set aside for reading a value of {} MiB", allowed.reserve_bytes >> 20,
                          use_.oversized_value >> 20);
  }
  spdlog::log(level, text);
  events_.add("reports: " + text);
}

}  // namespace troupe::actors
