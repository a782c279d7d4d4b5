#pragma once
/// Brings a subtree of a running ensemble back to an earlier state, for `troupe restore --path` and `troupe undelete`.

#include <string>
#include <vector>

#include "actors/operations/data/subtree_writer.hpp"
#include "cluster/tree/database.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/data/znode_line.hpp"

namespace troupe::tools {

using subtrees::znode_lines;

/// Each has its own session, because a session would expire while an operator reads the plan.
subtrees::write_plan plan_on(const client_options&, const subtrees::write_request&);
void execute_on(const client_options&, const subtrees::write_plan&);

void print_changes(const subtrees::write_plan&);
void print_totals(const subtrees::write_plan&, bool dry_run);

class subtree_restore {
 public:
  /// Copies `top` and all below it, without ephemerals and without /zookeeper.
  subtree_restore(const tree::database& earlier, std::string top);

  bool empty() const { return znodes_.empty(); }
  bool contains(const std::string& path) const { return znodes_.contains(path); }
  /// True if there is only a container that has had children. The server would remove it again.
  bool is_emptied_container() const;
  zxid_t zxid() const { return zxid_; }
  subtrees::write_request request(bool remove_later) const;
  /// Prints each change, and a summary. `remove_later`: deletes the znodes that the earlier state does not have.
  void write(const client_options&, bool remove_later, bool dry_run) const;

 private:
  std::string top_;
  zxid_t zxid_;
  znode_lines znodes_, ancestors_;
};

}  // namespace troupe::tools
