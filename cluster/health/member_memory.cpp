#include "cluster/health/member_memory.hpp"

#include <algorithm>
#include <utility>

#include "cluster/health/memory_budget.hpp"

namespace troupe::health {

namespace {

/// Recent transactions and checkpoints take about an eighth of a small tree, and do not need more for a large one.
constexpr std::uint64_t most_working_bytes = std::uint64_t{16} << 20;

/// Equal machines differ a little in the memory that they report. The tenth above the limit covers this much.
constexpr std::uint64_t equal_memory_percent = 95;

}  // namespace

node_health estimate_health(std::uint64_t memory_bytes, const tree_size& tree) {
  const memory_use use{.tree = tree.bytes,
                       .buffers = std::min(tree.bytes / 8, most_working_bytes),
                       .oversized_value = tree.oversized_value_bytes};
  const auto allowed = memory_budget(memory_bytes).update(use);
  return {.memory = allowed.level,
          .memory_used_bytes = allowed.used_bytes,
          .memory_limit_bytes = memory_bytes,
          .tree_limit_bytes = allowed.tree_bytes,
          .tree = tree};
}

bool member_memories::update(std::vector<member_memory> news, const zab::membership& members) {
  for (const auto& known : list)
    if (members.find(known.node) != nullptr && std::ranges::count(news, known.node, &member_memory::node) == 0)
      news.push_back(known);
  std::erase_if(news, [](const member_memory& one) { return one.bytes == 0; });
  std::ranges::sort(news, {}, &member_memory::node);
  return std::exchange(list, news) != news;
}

std::vector<member_estimate> member_memories::smaller_than(const node_health& own) const {
  std::vector<member_estimate> smaller;
  for (const auto& one : list)
    if (own.memory_limit_bytes == 0 || one.bytes < own.memory_limit_bytes)
      smaller.push_back({one.node, estimate_health(one.bytes, own.tree)});
  return smaller;
}

bool member_memories::is_outgrown(const member_memory& node, const tree_size& tree,
                                  const zab::membership& members) const {
  auto of_voters = unlimited;
  for (const auto& one : list)
    if (members.votes(one.node)) of_voters = std::min(of_voters, one.bytes);
  if (members.votes(node.node) || of_voters == unlimited) return false;
  return node.bytes < of_voters / 100 * equal_memory_percent &&
         tree.bytes > estimate_health(node.bytes, tree).tree_limit_bytes;
}

member_estimate member_memories::tightest(const node_health& own, const zab::membership& members) const {
  member_estimate found;
  for (const auto& one : smaller_than(own)) {
    if (is_outgrown({one.id, one.health.memory_limit_bytes}, own.tree, members)) continue;
    if (found.id == 0 || one.health.memory_limit_bytes < found.health.memory_limit_bytes) found = one;
  }
  return found;
}

}  // namespace troupe::health
