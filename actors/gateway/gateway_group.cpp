#include "actors/gateway/gateway_group.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

namespace troupe::gateway {

namespace {

/// The first thread also runs the tree and the rest of the node. That costs about as much as this fraction of all
/// connections would: docs/benchmarks.md, "Many cores".
constexpr std::size_t tree_costs_as_one_in = 3;

}  // namespace

void gateway_group::set_members(gateway_inbox first, std::vector<gateway_inbox> others) {
  first_ = std::move(first);
  others_ = std::move(others);
  handed_over_.assign(others_.size(), 0);
}

std::size_t gateway_group::choose_thread(std::size_t connections) const {
  if (others_.empty()) return 0;
  const auto least = std::min_element(handed_over_.begin(), handed_over_.end());
  const auto served_here = connections - std::accumulate(handed_over_.begin(), handed_over_.end(), std::size_t{1});
  if (*least >= served_here + connections / tree_costs_as_one_in) return 0;
  return static_cast<std::size_t>(least - handed_over_.begin()) + 1;
}

void gateway_group::hand_over(std::size_t thread, adopted conn) {
  ++handed_over_[thread - 1];
  others_[thread - 1].send(std::move(conn));
}

void gateway_group::report_departure(const std::string& address) { first_.send(departed{port_.thread, address}); }

}  // namespace troupe::gateway
