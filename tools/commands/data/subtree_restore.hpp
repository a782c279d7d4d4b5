#pragma once
/// Brings a subtree of a running ensemble back to an earlier state, for `troupe restore --path` and `troupe undelete`.

#include <string>

#include "cluster/tree/database.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/data/subtree.hpp"

namespace troupe::tools {

class subtree_restore {
 public:
  /// Copies `top` and all below it, without ephemerals and without /zookeeper.
  subtree_restore(const tree::database& earlier, std::string top);

  bool empty() const { return znodes_.empty(); }
  /// Prints each change, and a summary. `remove_later`: deletes the znodes that the earlier state does not have.
  void write(const client_options&, bool remove_later, bool dry_run) const;

 private:
  std::string top_;
  znode_lines znodes_, ancestors_;
};

}  // namespace troupe::tools
