#include "actors/memory/resource_actor.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "cluster/health/member_memory.hpp"

namespace troupe::actors {

resource_actor::resource_actor(caf::actor_config& cfg, caf::execution_unit* host, std::uint64_t memory_bytes,
                               const environment& env, resource_stats& stats, event_log events, flow::pool_sizes sizes)
    : isolated_actor(cfg, host, "resources"),
      env_(env),
      stats_(stats),
      events_(events),
      budget_(memory_bytes),
      pool_sizes_(sizes) {
  health_.memory_limit_bytes = memory_bytes;
}

caf::behavior resource_actor::make_behavior() {
  return inbox::receive(
      [this](boxed<msg::memory_used>& m) {
        use_.*(m->what) += static_cast<std::uint64_t>(m->change_bytes);
        // Against an old measurement, growth would look like shrinking overhead, and so raise its own limit.
        if (m->what == &health::memory_use::tree || m->what == &health::memory_use::watches) resident_reads_.reset();
        divide_memory();
        const auto now = pool();
        const auto& sent = sent_free_.pool;
        const auto change = std::max(now.used(), sent.used()) - std::min(now.used(), sent.used());
        const bool is_first = sent_free_ == msg::free_memory{};
        if (is_first || change >= now.capacity / 16 || now.is_short() != sent.is_short()) announce_free_memory();
      },
      [this](boxed<msg::disk_space>& m) {
        health_.disk_space = m->level;
        health_.disk_free_bytes = m->free_bytes;
        health_.shortage = m->shortage;
        health_.log_lag_bytes = m->log_lag_bytes;
        divide_memory();
      },
      [this](boxed<msg::ensemble_memory>& m) { ensemble_ = *m; },
      [this](boxed<msg::tick>&) {
        has_ticked_ = true;
        divide_memory();
        announce_free_memory();
      });
}

flow::memory_pool resource_actor::pool() const {
  return {pool_sizes_,  pool_bytes_,        use_.requests,
          use_.replies, use_.unsent_events, std::max<std::size_t>(to_.gateways.size(), 1)};
}

void resource_actor::announce_free_memory() {
  if (pool_bytes_ == 0) return;
  constexpr auto plenty = health::unlimited / 2;  // Recipients add to it.
  msg::free_memory free{.pool = pool(), .bytes = plenty, .left_bytes = plenty};
  if (health_.memory_limit_bytes != 0) {
    free.bytes = health_.memory_free_bytes();
    free.left_bytes =
        health::estimate_health(health_.memory_limit_bytes, {use_.tree + use_.watches}).memory_free_bytes();
  }
  const auto smallest_bytes = std::min(free.left_bytes, ensemble_.smallest_member_free_bytes);
  free.voters_bytes = std::min({free.bytes, ensemble_.free_bytes, smallest_bytes});
  // The leader's first ping brings the `memory` of the other members.
  if (has_ticked_ && ensemble_.free_bytes != 0)
    free.request_bytes = flow::max_request_bytes(smallest_bytes, ensemble_.members);
  stats_.request_limit_bytes = free.request_bytes;
  stats_.pool_bytes = free.pool.capacity;
  stats_.pool_used_bytes = free.pool.used();
  if (std::exchange(sent_free_, free) == free) return;
  send_to_all(to_.gateways, free);
  to_.commit.send(free);
  to_.notifier.send(free);
}

/// The allocator keeps free pages for some seconds, which saves CPU time. They must not be the reason for a refusal, neither of a
/// znode nor of a large request.
void resource_actor::measure_memory() {
  use_.resident = env_.resident_bytes();
  const auto limit_bytes = health_.memory_limit_bytes;
  const bool has_much_overhead = limit_bytes != 0 && use_.resident > use_.counted() + limit_bytes / 4;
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
  stats_.buffer_bytes = use_.buffers + use_.pooled();
  pool_bytes_ = std::min(allowed.pool_bytes, pool_sizes_.max_bytes);
  update_level(allowed);
  health_.memory_used_bytes = allowed.used_bytes;
  health_.tree_limit_bytes = allowed.tree_bytes;
  health_.tree = {use_.tree, use_.oversized_value};
  if (std::exchange(sent_health_, health_) != health_) to_.broadcast.send(health_);
  const msg::watch_limits watches{allowed.watch_bytes, allowed.restored_watch_bytes};
  if (std::exchange(sent_watch_limits_, watches) != watches) to_.notifier.send(watches);
}

void resource_actor::log_memory(const health::memory_allowance& allowed) const {
  const auto use =
      fmt::format("{} of {} MiB are in use (tree {}, watches {}, events {}, buffers {}, overhead {})",
                  allowed.used_bytes >> 20, health_.memory_limit_bytes >> 20, use_.tree >> 20, use_.watches >> 20,
                  use_.events >> 20, (use_.buffers + use_.pooled()) >> 20, allowed.overhead_bytes >> 20);
  auto level = spdlog::level::info;
  auto text = "memory is sufficient again: " + use;
  if (allowed.level != health::state::ok) {
    const bool is_full = allowed.level == health::state::critical;
    level = is_full ? spdlog::level::err : spdlog::level::warn;
    const auto* remedy = use_.watches > use_.tree ? "limit the client that `troupe status` names" : "delete znodes";
    text = fmt::format("memory is {}: {}. New znodes and watches are refused at {}%; {}, or raise `memory`",
                       is_full ? "full" : "nearly full", use, health::memory_budget::limit_percent, remedy);
    if (allowed.reserve_bytes != 0)
      text += fmt::format(". {} MiB more are set aside for reading a value of {} MiB", allowed.reserve_bytes >> 20,
                          use_.oversized_value >> 20);
  }
  spdlog::log(level, text);
  events_.add("reports: " + text);
}

}  // namespace troupe::actors
