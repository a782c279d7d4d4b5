#include "cluster/status/refusal_meter.hpp"

#include <algorithm>
#include <utility>

namespace troupe::status {

namespace {

/// Of the nodes whose memory limits requests.
health::member_estimate node_with_least_free_memory(const ensemble_view& view, const node_report& own) {
  auto least = own.memories.tightest(own.health, view.members);
  for (const auto& entry : view.nodes) {
    const bool counts = entry.id == own.id || view.members.votes(entry.id);
    if (!counts || !entry.report || entry.report->health.memory_limit_bytes == 0) continue;
    if (least.id == 0 || entry.report->health.memory_free_bytes() < least.health.memory_free_bytes())
      least = {entry.id, entry.report->health};
  }
  return least.id != 0 ? least : health::member_estimate{own.id, own.health};
}

bool is_remedied(const refusals& recent, const ensemble_view& view, const node_report& own) {
  const auto id = recent.limiting_node;
  return view.find(id) == nullptr || own.memories.of(id) > recent.memory_bytes ||
         own.memories.is_outgrown(id, own.health.tree, view.members);
}

}  // namespace

refusals refusal_meter::update(std::uint64_t total, const ensemble_status& shown, std::int64_t now_ms) {
  const auto& view = shown.view;
  const auto* own = view.report_of(view.self);
  if (own == nullptr) return recent_;
  if (now_ms - last_refusal_ms_ >= quiet_ms || is_remedied(recent_, view, *own)) recent_ = {};
  if (const auto added = total - std::exchange(total_, total); added != 0) {
    const auto least = node_with_least_free_memory(view, *own);
    recent_ = {recent_.count + added, least.id, least.health.memory_limit_bytes, least.health.memory_free_bytes()};
    last_refusal_ms_ = now_ms;
  }
  const auto says_full = [&](const finding& one) {
    return one.id == "memory-low" && one.level == severity::critical && view.members.votes(one.node);
  };
  if (std::ranges::any_of(shown.findings, says_full)) recent_ = {};
  return recent_;
}

std::uint64_t recent_count::update(std::uint64_t total, std::int64_t now_ms) {
  if (now_ms - last_change_ms_ >= refusal_meter::quiet_ms) earlier_ = total_;
  if (std::exchange(total_, total) != total) last_change_ms_ = now_ms;
  return total_ - earlier_;
}

}  // namespace troupe::status
