#pragma once
/// A checkpoint with many changes on each page. LMDB writes a whole page for each scattered change, but each page only once. So if
/// there is memory to rewrite the whole tree, a checkpoint that waits for more changes writes far fewer bytes for each of them.
///
/// Copying so many znodes at once would stall the clients. They are collected in steps, and written in one transaction.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "cluster/tree/state_changes.hpp"
#include "persistence/checkpoint/part_limit.hpp"

namespace troupe::persistence {

class dense_checkpoint {
 public:
  /// Fewer changes than `min_entries` make an ordinary checkpoint.
  dense_checkpoint(std::size_t min_entries, std::size_t page_bytes)
      : min_entries_(min_entries), page_bytes_(page_bytes) {}

  /// Call it whenever the tree has changed. Returns the bytes that a dense checkpoint would write, or 0 if none is possible.
  std::uint64_t estimate(const tree::database&, const part_limit&);
  /// Takes one step. The last step returns all changes.
  std::optional<tree::state_changes> collect(tree::database&);
  bool has_begun() const { return collected_.has_value(); }
  /// A checkpoint of any kind has taken all changes, or the tree was replaced.
  void reset();

 private:
  std::size_t min_entries_;
  std::size_t page_bytes_;
  std::size_t peak_tree_bytes_ = 0;  ///< since the last checkpoint, whose file still has the deleted znodes
  std::size_t entries_left_ = 0;     ///< of those that had changed before the first step
  std::optional<tree::state_changes> collected_;
};

}  // namespace troupe::persistence
