#pragma once
/// ClickHouse Keeper's ways to list children. A reply that would pass max_multi_read_bytes is refused with QUOTAEXCEEDED.

#include "cluster/commit/reads/reads.hpp"

namespace troupe::commit {

/// getChildren2 of all children, the persistent ones or the ephemeral ones. A filter needs READ on every child.
zk::err read_filtered_list(reading&, jute::reader& body);
/// The same, with each child's Stat and data if they are asked for, which also needs READ on every child.
zk::err read_list_with_stat_and_data(reading&, jute::reader& body);
/// The paths below a znode, breadth first, up to a limit. Leaves out the subtrees of znodes that the caller may not READ.
zk::err read_list_recursive(reading&, jute::reader& body);

}  // namespace troupe::commit
