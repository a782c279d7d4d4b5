#pragma once
/// Builds a tree from the rows of a checkpoint, whether they come from a data directory or from a backup. The caller has verified the
/// checksum of each row. All functions throw std::runtime_error if the rows do not make a tree.

#include <cstddef>
#include <memory>
#include <utility>

#include "cluster/tree/made_znodes.hpp"
#include "persistence/checkpoint/state_sum.hpp"
#include "persistence/store/state_chunk.hpp"

namespace troupe::persistence {

/// Consecutive rows of znodes, which any thread may decode. Only one thread at a time may use `memory`.
struct znode_batch {
  znode_batch() = default;
  explicit znode_batch(std::shared_ptr<tree::slabs> memory) : znodes(std::move(memory)) {}
  void add(std::uint64_t serial, std::string_view stored);

  tree::made_znodes znodes;
  state_sum sum;
  std::size_t bytes = 0;
};

class tree_loader {
 public:
  /// `expected_rows` makes loading faster, but takes its memory at once; 0: unknown.
  explicit tree_loader(std::size_t expected_rows = 0);

  /// Znodes must come in the order of their keys, as single rows or in batches.
  void add(const stored_entry&);
  void add(znode_batch);
  const state_sum& sum() const { return sum_; }

  /// Runs the checks that need all rows, and returns the tree. The loader must not be used afterwards.
  std::unique_ptr<tree::database> finish(zxid_t);

 private:
  std::unique_ptr<tree::database> tree_ = std::make_unique<tree::database>();
  state_sum sum_;
};

}  // namespace troupe::persistence
