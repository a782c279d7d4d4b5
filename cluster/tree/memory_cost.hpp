#pragma once
/// The memory that the parts of a tree take, in bytes. These are estimates that depend on nothing but the tree, so that all
/// nodes get the same sum and a leader can tell whether a write fits a follower.

#include <cstddef>
#include <string_view>

#include "schema/jute.hpp"

namespace troupe::tree {

/// Beside its name and data: the header and its usual parts, the entry in the index and the slot in its parent.
inline constexpr std::size_t znode_cost_bytes = 96;

/// Its record, its deadline and, on the leader, its owner.
inline constexpr std::size_t session_cost_bytes = 256;

/// A distinct ACL is kept in jute form, as a list and as an index. The open ACL, which is empty here, costs nothing.
inline std::size_t acl_cost_bytes(std::string_view jute_form) {
  if (jute_form.empty()) return 0;
  const auto entries = static_cast<std::size_t>(jute::reader(jute_form).i32());
  return 384 + 2 * jute_form.size() + 160 * entries;
}

}  // namespace troupe::tree
