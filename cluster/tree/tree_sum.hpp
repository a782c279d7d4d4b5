#pragma once
/// Whether two nodes have the same tree, told by a number each: sums at the same zxid are equal if the trees are, and hardly
/// ever else. `database` keeps its own up to date with every change.

#include <cstdint>
#include <string_view>

#include "schema/ids.hpp"

namespace troupe::tree {

struct znode;

struct tree_sum {
  zxid_t zxid = 0;  ///< 0: none
  std::uint64_t sum = 0;
};

/// How it is made (sum_of). Another way gets another number: sums of different forms say nothing.
inline constexpr std::uint8_t tree_sum_form = 1;

/// Each node has a sum for every zxid whose counter is a multiple: busy nodes are compared there.
inline constexpr std::uint32_t tree_sum_every = 1024;

/// Nodes that mirror ZooKeeper each take a snapshot of their own, so their serials differ for the same znode. They number their
/// znodes from here on, and the sum leaves such serials out.
inline constexpr std::uint64_t first_local_serial = std::uint64_t{1} << 48;

/// One znode's part: of all that is replicated of it, but for what its children's own parts tell. The tree's is the sum of them.
std::uint64_t sum_of(const znode&, std::uint64_t parent_serial, session_id owner, std::string_view acl);

}  // namespace troupe::tree
