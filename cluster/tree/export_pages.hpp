#pragma once
/// The sessions and znodes for ZooKeeper, in pages that a running node can send one at a time.
///
/// A page is jute: a vector of sessions (long id, int timeout), and then znodes up to its end. A znode is its path, its data,
/// its ACL (empty: open to all), and a buffer with ZooKeeper's StatPersisted. Parents come before their children.

#include <string>
#include <vector>

#include "cluster/tree/database.hpp"

namespace troupe::tree {

/// No client may write between two pages.
class export_pages {
 public:
  bool at_end() const { return unvisited_.empty(); }
  std::size_t pages_made() const { return pages_made_; }
  /// A page ends with the first znode that makes it larger than `bytes`.
  std::string next(const database&, std::size_t bytes);

 private:
  std::vector<std::string> unvisited_{"/"};
  std::size_t pages_made_ = 0;
};

}  // namespace troupe::tree
