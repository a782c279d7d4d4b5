#include "cluster/health/member_memory.hpp"

#include <algorithm>

#include "cluster/health/memory_budget.hpp"

namespace troupe::health {

namespace {

/// What recent transactions and the allocator take beside the least overhead, once the tree has some size.
constexpr std::uint64_t most_working_bytes = std::uint64_t{12} << 20;

/// Catching up at full speed takes about half of this.
constexpr std::uint64_t little_room_bytes = std::uint64_t{64} << 20;

/// More than memory_budget ever allows, so that a voter which has limited the tree can always return.
constexpr std::uint64_t outgrown_percent = 93;
constexpr std::uint64_t copies_of_received_value = 4;

/// Watches and checkpoints take a full node some percent past the limit on growth, and locks must work then too.
constexpr std::uint64_t ceiling_margin_percent = 6;

/// `measured_working_bytes`: what a running node needs beside this tree and the least overhead.
node_health estimate_with(std::uint64_t memory_bytes, const tree_size& tree, std::uint64_t measured_working_bytes) {
  const memory_use use{.tree = tree.bytes,
                       .buffers = std::min({tree.bytes / 2, most_working_bytes, measured_working_bytes}),
                       .oversized_value = tree.oversized_value_bytes};
  const auto allowed = memory_budget(memory_bytes).update(use);
  return {.memory = allowed.level,
          .memory_used_bytes = allowed.used_bytes,
          .memory_limit_bytes = memory_bytes,
          .tree_limit_bytes = allowed.tree_bytes,
          .tree = tree};
}

}  // namespace

bool cannot_hold(std::uint64_t memory_bytes, const tree_size& tree) {
  const auto used = tree.bytes + memory_budget::least_overhead_bytes;
  return used > memory_bytes / 100 * outgrown_percent ||
         used + copies_of_received_value * tree.oversized_value_bytes > memory_bytes;
}

node_health estimate_health(std::uint64_t memory_bytes, const tree_size& tree) {
  return estimate_with(memory_bytes, tree, unlimited);
}

node_health estimate_health_like(std::uint64_t memory_bytes, const node_health& running) {
  const auto least_bytes = running.tree.bytes + memory_budget::least_overhead_bytes;
  const bool is_measured = running.memory_used_bytes >= least_bytes;
  return estimate_with(memory_bytes, running.tree, is_measured ? running.memory_used_bytes - least_bytes : unlimited);
}

std::uint64_t tree_ceiling_bytes(const node_health& voter) {
  if (voter.memory_limit_bytes == 0 || voter.tree_limit_bytes == unlimited) return unlimited;
  const auto percent_bytes = voter.memory_limit_bytes / 100;
  // The voter must stay able to return, and one percent is left for sessions.
  const auto usable_bytes = percent_bytes * (outgrown_percent - 1);
  const auto returnable_bytes = usable_bytes - std::min(usable_bytes, memory_budget::least_overhead_bytes);
  return std::min(returnable_bytes, voter.tree_limit_bytes + percent_bytes * ceiling_margin_percent);
}

bool has_little_room(std::uint64_t memory_bytes, const tree_size& tree) {
  return memory_bytes != 0 && estimate_health(memory_bytes, tree).memory_free_bytes() < little_room_bytes;
}

bool member_memories::report(node_id id, std::uint64_t bytes, zxid_t last) {
  const auto known = std::ranges::find(list, id, &member_memory::node);
  if (bytes == 0 || (known != list.end() && known->bytes == bytes)) return false;
  const auto first_version = static_cast<std::uint64_t>(last);
  return merge({{id, bytes, known == list.end() ? first_version : std::max(first_version, known->version + 1)}});
}

bool member_memories::merge(const std::vector<member_memory>& others) {
  bool has_changed = false;
  for (const auto& one : others) {
    const auto place = std::ranges::lower_bound(list, one.node, {}, &member_memory::node);
    const bool is_known = place != list.end() && place->node == one.node;
    if (one.bytes == 0 || (is_known && place->version >= one.version)) continue;
    if (is_known)
      *place = one;
    else
      list.insert(place, one);
    has_changed = true;
  }
  return has_changed;
}

bool member_memories::forget_strangers(const zab::membership& members, const std::vector<node_id>& connected) {
  return 0 != std::erase_if(list, [&](const member_memory& one) {
           return members.find(one.node) == nullptr && std::ranges::count(connected, one.node) == 0;
         });
}

std::uint64_t member_memories::of(node_id id) const {
  const auto known = std::ranges::find(list, id, &member_memory::node);
  return known == list.end() ? 0 : known->bytes;
}

bool member_memories::is_unchanged_since(node_id id, zxid_t zxid) const {
  const auto known = std::ranges::find(list, id, &member_memory::node);
  return known != list.end() && known->version <= static_cast<std::uint64_t>(zxid);
}

bool member_memories::is_outgrown(node_id id, const tree_size& tree, const zab::membership& members) const {
  std::uint64_t largest_voter = 0;
  auto smallest_able_voter = unlimited;
  for (const auto& one : list) {
    if (!members.votes(one.node)) continue;
    largest_voter = std::max(largest_voter, one.bytes);
    if (!cannot_hold(one.bytes, tree)) smallest_able_voter = std::min(smallest_able_voter, one.bytes);
  }
  const auto bytes = of(id);
  if (!is_clearly_less(bytes, largest_voter)) return false;
  if (cannot_hold(bytes, tree)) return true;
  // Nothing slows the growth of the tree for an observer, so it stops where a voter would have writes refused.
  return !members.votes(id) && is_clearly_less(bytes, smallest_able_voter) &&
         tree.bytes > estimate_health(bytes, tree).tree_limit_bytes;
}

std::vector<member_estimate> member_memories::smaller_than(const node_health& own,
                                                           const zab::membership& members) const {
  std::vector<member_estimate> smaller;
  for (const auto& one : list) {
    const bool is_smaller = own.memory_limit_bytes == 0 || one.bytes < own.memory_limit_bytes;
    if (is_smaller && !is_outgrown(one.node, own.tree, members))
      smaller.push_back({one.node, estimate_health_like(one.bytes, own)});
  }
  return smaller;
}

member_estimate member_memories::tightest(const node_health& own, const zab::membership& members) const {
  member_estimate found;
  for (const auto& one : smaller_than(own, members))
    if (found.id == 0 || one.health.memory_limit_bytes < found.health.memory_limit_bytes) found = one;
  return found;
}

}  // namespace troupe::health
