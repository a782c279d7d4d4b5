#pragma once
/// A subtree of a running ensemble, read and written through its client port.

#include <cstddef>
#include <functional>
#include <map>
#include <string>

#include "actors/zkclient/client.hpp"
#include "cluster/tree/walk.hpp"
#include "tools/commands/znode_line.hpp"

namespace troupe::tools {

struct subtree {
  std::map<std::string, znode_line, tree::walk_order> znodes;
  std::map<std::string, std::pair<std::int32_t, std::int32_t>> versions;  ///< of the data and of the ACL
  std::size_t ephemerals = 0;                                             ///< left out: they belong to a session
};

/// `top` and all below it, without ephemerals and, for "/", without /zookeeper. What is deleted meanwhile is missing.
/// Throws std::runtime_error for what may not be read.
subtree read_subtree(zkclient::client&, const std::string& top);

struct import_result {
  std::size_t created = 0, changed = 0, same = 0;
};

/// Makes each znode as it is in `wanted`, creates parents that are missing, and touches no other. With `told`, says what
/// it does; with `dry` it only says so.
import_result write_znodes(zkclient::client&, const std::map<std::string, znode_line, tree::walk_order>& wanted,
                           bool dry, const std::function<void(const std::string&)>& told);

/// Deletes what is below `top` and not in `wanted`; ephemerals stay. Returns how many.
std::size_t remove_others(zkclient::client&, const std::string& top,
                          const std::map<std::string, znode_line, tree::walk_order>& wanted, bool dry,
                          const std::function<void(const std::string&)>& told);

}  // namespace troupe::tools
