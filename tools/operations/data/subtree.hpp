#pragma once
/// A subtree of a running ensemble, read through its client port.

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>

#include "client/zkclient/permissions.hpp"
#include "client/zkclient/typed_client.hpp"
#include "cluster/tree/walk.hpp"
#include "tools/operations/data/refusal.hpp"

namespace troupe::subtrees {

using zkclient::znode_line;
using znode_lines = std::map<std::string, znode_line, tree::walk_order>;

struct present_znode : znode_line {
  zxid_t czxid = 0;
  std::int32_t version = 0;   ///< of the data
  std::int32_t aversion = 0;  ///< of the ACL
};

struct subtree {
  std::map<std::string, present_znode, tree::walk_order> znodes;
  std::size_t ephemerals = 0;  ///< left out: they belong to a session
};

/// An export needs neither look-ups nor versions, and a list takes less memory than a `subtree`.
struct listed_subtree {
  std::deque<znode_line> znodes;  ///< in tree::walk_order
  std::size_t ephemerals = 0;
};

/// `top` and all below it, without ephemerals and, for "/", without /zookeeper. What is deleted meanwhile is missing.
/// Throws std::runtime_error for what may not be read, including the digests of an ACL.
listed_subtree read_subtree(zkclient::znode_client&, zkclient::permission_check&, const std::string& top);

/// The same, but empty if there is no such znode, and with digests as the server shows them. `on_read` may change each znode.
subtree read_what_is_there(zkclient::znode_client&, const std::string& top,
                           const std::function<void(znode_line&)>& on_read);

/// Adds the data, ACL and versions of one znode to `to` when the replies come.
void read_znode(zkclient::znode_client&, const std::string& path, subtree& to);

/// "PATH: cannot be DOING: reason".
refusal refused(const std::string& path, const std::string& doing, zk::err);

}  // namespace troupe::subtrees
