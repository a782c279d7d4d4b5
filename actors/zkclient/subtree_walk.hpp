#pragma once
/// Reads a subtree in pipelined batches, parents before their children. It is not a snapshot: a znode that vanishes is left
/// out, unless it is the top. Every other error is reported with its znode, and the walk does not go below that znode.

#include <limits>

#include "actors/zkclient/typed_client.hpp"

namespace troupe::zkclient {

struct walked_znode {
  znode_line line;
  zk::stat stat;
  zk::err error = zk::err::ok;
};

struct walk_options {
  std::size_t max_znodes = std::numeric_limits<std::size_t>::max();
  std::size_t max_bytes = std::numeric_limits<std::size_t>::max();  ///< of paths, data and ACLs
  bool enters_zookeeper = false;                                    ///< whether a walk of "/" includes /zookeeper
};

class subtree_walk {
 public:
  explicit subtree_walk(const std::string& top, walk_options options = {})
      : top_(top), options_(options), unread_{top} {}

  bool is_done() const { return unread_.empty() || is_too_large(); }
  bool is_too_large() const { return znodes_ > options_.max_znodes || bytes_ > options_.max_bytes; }
  /// Leaves no request in flight, so others can use the session between batches.
  std::vector<walked_znode> next_batch(znode_source&);

 private:
  void read(znode_source&, walked_znode&);
  void list(znode_source&, walked_znode&);

  std::string top_;
  walk_options options_;
  std::vector<std::string> unread_;
  std::size_t znodes_ = 1;
  std::size_t bytes_ = 0;
};

}  // namespace troupe::zkclient
