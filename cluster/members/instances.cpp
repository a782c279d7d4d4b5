#include "cluster/members/instances.hpp"

#include <algorithm>
#include <utility>

#include "base/hex.hpp"

namespace troupe::zab {

instance_id instance_table::of(node_id node) const {
  const auto found = std::ranges::find(bound, node, &node_instance::node);
  return found == bound.end() ? 0 : found->instance;
}

bool instance_table::is_retired(instance_id instance) const {
  return std::ranges::find(retired, instance) != retired.end();
}

void instance_table::bind(const node_instance& next) {
  if (next.instance == 0 || next.instance == of(next.node)) return;
  std::erase(retired, next.instance);
  const auto entry = std::ranges::find(bound, next.node, &node_instance::node);
  if (entry == bound.end()) return bound.push_back(next);
  if (retired.size() >= max_retired_instances) retired.erase(retired.begin());
  retired.push_back(std::exchange(entry->instance, next.instance));
}

std::string instance_text(instance_id instance) { return to_hex_digits(instance, 16); }

}  // namespace troupe::zab
