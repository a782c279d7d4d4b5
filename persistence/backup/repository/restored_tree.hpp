#pragma once
/// The result of a restore: the checkpoint of a base backup, and the transactions that have been applied to it.

#include <memory>
#include <utility>
#include <vector>

#include "cluster/log_record.hpp"
#include "persistence/checkpoint/tree_loader.hpp"

namespace troupe::backup {

/// Equal for equal trees, whichever way led to them. The rows of a checkpoint are not: ids of ACLs differ between nodes.
struct tree_outline {
  std::uint64_t sum = 0;
  std::size_t znodes = 0, sessions = 0;
  bool operator==(const tree_outline&) const = default;
};
tree_outline outline_of(const tree::database&);

class restored_tree {
 public:
  /// `rows` has all rows of the checkpoint. Throws std::runtime_error if they do not make a tree.
  restored_tree(persistence::tree_loader rows, zxid_t checkpoint);

  /// Skips a record that the tree already has. Throws std::runtime_error if the record does not continue the tree.
  void apply(const log_record&);

  const tree::database& tree() const { return *tree_; }
  tree::database& tree() { return *tree_; }
  /// When the leader made the last record that was applied; 0 if none was.
  std::int64_t time_ms() const;
  /// The object is of no use afterwards.
  std::unique_ptr<tree::database> take_tree() { return std::move(tree_); }

  const persistence::state_sum& rows() const { return rows_; }    ///< what they amount to
  const tree_outline& checkpoint() const { return checkpoint_; }  ///< of the tree before the first record

 private:
  persistence::state_sum rows_;
  std::unique_ptr<tree::database> tree_;
  tree_outline checkpoint_;
  log_record last_;
  std::vector<tree::applied_change> changes_;
};

}  // namespace troupe::backup
