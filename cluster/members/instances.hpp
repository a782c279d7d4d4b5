#pragma once
/// Which data directory stands behind each node id.
///
/// A node id outlives its machines, so a quorum of node ids proves nothing: two replaced machines that boot again would be one. Each
/// data directory therefore has a random *instance id*, and a wiped or copied directory has a new one. The members records bind each
/// node id to one instance. cluster/zab/README.md has the rule by which a replacement begins to count.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "schema/ids.hpp"

namespace troupe::zab {

/// 0: unknown, as for a node of an earlier release.
using instance_id = std::uint64_t;

/// The lowest bit of the id records whether the instance began with data, as a copy does, or empty.
constexpr instance_id make_instance(std::uint64_t random, bool with_data) {
  return random << 2U | (with_data ? 3U : 2U);
}
constexpr bool began_with_data(instance_id instance) { return (instance & 1U) != 0; }

struct node_instance {
  node_id node = 0;
  instance_id instance = 0;

  bool operator==(const node_instance&) const = default;
};

/// An instance that has dropped out of the list is treated like a new replacement, which is still safe.
inline constexpr std::size_t max_retired_instances = 256;

struct instance_table {
  /// Empty until the first binding. The entry of a removed member stays, so that a later node with its id retires it.
  std::vector<node_instance> bound{};
  std::vector<instance_id> retired{};  ///< The earlier directories of members, the oldest first.

  bool operator==(const instance_table&) const = default;

  instance_id of(node_id) const;  ///< 0: none is bound.
  bool is_retired(instance_id) const;
  /// Retires the instance that the node had before. Does nothing for an unknown instance.
  void bind(const node_instance&);
};

/// 16 hexadecimal digits.
std::string instance_text(instance_id);

}  // namespace troupe::zab
