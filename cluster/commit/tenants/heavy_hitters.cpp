#include "cluster/commit/tenants/heavy_hitters.hpp"

#include <functional>

namespace troupe::commit {

void heavy_hitters::add(std::string_view name, std::string_view identity, std::uint64_t requests, std::uint64_t bytes) {
  const auto at = position_of(name, identity);
  auto& entry = entries_[at];
  const auto cost_before = entry.cost();
  entry.requests += requests;
  entry.bytes += bytes;
  ranks_[at].cost += entry.cost() - cost_before;
}

std::size_t heavy_hitters::position_of(std::string_view name, std::string_view identity) {
  const auto hash = std::hash<std::string_view>{}(name);
  std::size_t at = 0;  // of the cheapest entry
  for (std::size_t i = 0; i < ranks_.size(); ++i) {
    if (ranks_[i].hash == hash && entries_[i].name == name && entries_[i].identity == identity) return i;
    if (ranks_[i].cost < ranks_[at].cost) at = i;
  }
  if (entries_.size() < capacity) {
    at = entries_.size();
    entries_.emplace_back();
    ranks_.emplace_back();
  }
  ranks_[at].hash = hash;
  auto& entry = entries_[at];
  entry.name = name;
  entry.identity = identity;
  entry.requests = 0;
  entry.bytes = 0;
  return at;
}

}  // namespace troupe::commit
