#pragma once
/// The tree that a backup's rows and records make.

#include <memory>
#include <vector>

#include "cluster/log_record.hpp"
#include "cluster/tree/database.hpp"
#include "persistence/checkpoint/state_sum.hpp"

namespace troupe::backup {

/// Equal for equal trees, whichever way led to them. The rows of a checkpoint are not: ids of ACLs differ between nodes.
struct tree_outline {
  std::uint64_t sum = 0;
  std::size_t znodes = 0, sessions = 0;
  bool operator==(const tree_outline&) const = default;
};
tree_outline outline_of(const tree::database&);

class replay {
 public:
  /// A StateChunk. All of them come before the first record. Throws std::runtime_error with what is wrong.
  void add_rows(const shared_bytes& chunk);
  void rows_end(zxid_t checkpoint);
  /// Records up to the tree's zxid are passed over.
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
  std::unique_ptr<tree::database> tree_ = std::make_unique<tree::database>();
  persistence::state_sum rows_;
  tree_outline checkpoint_;
  log_record last_;
  std::vector<tree::applied_change> changes_;
};

}  // namespace troupe::backup
