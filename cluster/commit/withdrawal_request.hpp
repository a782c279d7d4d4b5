#pragma once
/// How a node asks its leader to store a withdrawal (cluster/doors/withdrawal.hpp).

#include "schema/zookeeper.hpp"

namespace troupe::commit {

/// The body has two strings: the data that the node has seen in the znode, and the next data. The operation has no row in the table
/// of operations, so no client can send it.
inline constexpr auto withdrawal_op = static_cast<zk::op>(1'020);

}  // namespace troupe::commit
