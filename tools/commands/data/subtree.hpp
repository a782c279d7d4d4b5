#pragma once
/// A subtree of a running ensemble, read and written through its client port.

#include <cstddef>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>

#include "actors/zkclient/client.hpp"
#include "cluster/tree/walk.hpp"
#include "tools/commands/data/znode_line.hpp"

namespace troupe::tools {

using znode_lines = std::map<std::string, znode_line, tree::walk_order>;

struct subtree {
  znode_lines znodes;
  std::map<std::string, zxid_t> czxids;
  std::map<std::string, std::pair<std::int32_t, std::int32_t>> versions;  ///< of the data and of the ACL
  std::size_t ephemerals = 0;                                             ///< left out: they belong to a session
};

/// `top` and all below it, without ephemerals and, for "/", without /zookeeper. What is deleted meanwhile is missing.
/// Throws std::runtime_error for what may not be read, including the digests of an ACL.
subtree read_subtree(zkclient::client&, const std::string& top);

struct import_result {
  std::size_t created = 0, changed = 0, same = 0;
  std::map<std::string, zxid_t> overwritten;  ///< the czxid of each changed znode
};

/// Makes each znode as it is in `wanted`, and touches no other. Missing parents are created, as in `ancestors` if they are there.
/// Sequence counters are raised where they are too low, and never lowered. With `told`, says what it does; with `dry` it only says so.
/// Checks the permissions before the first write, and never sets an ACL other than the wanted one.
import_result write_znodes(zkclient::client&, const znode_lines& wanted, bool dry,
                           const std::function<void(const std::string&)>& told, const znode_lines& ancestors = {});

/// Adds the data, ACL and versions of one znode to `to` when the replies come.
void read_znode(zkclient::client&, const std::string& path, subtree& to);

/// "PATH: cannot be DOING: reason".
std::runtime_error refused(const std::string& path, const std::string& doing, zk::err);

/// Deletes what is below `top` and not in `wanted`; ephemerals stay. Checks the permissions first. Returns how many.
std::size_t remove_others(zkclient::client&, const std::string& top,
                          const std::map<std::string, znode_line, tree::walk_order>& wanted, bool dry,
                          const std::function<void(const std::string&)>& told);

}  // namespace troupe::tools
