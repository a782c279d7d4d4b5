#pragma once
/// Znodes of a checkpoint, made from their rows before they belong to a tree: by other threads than the database's.

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "cluster/tree/slabs.hpp"

namespace troupe::tree {

struct znode;

/// It owns what no tree has taken yet.
struct made_znode {
  znode* node;
  std::uint64_t parent;  ///< its serial; 0: the root
  bool summed;           ///< its part of the tree's sum is known
};

/// From one row. Its owner part, if it has one, holds the session's id. Adds to `sum` if it can. Throws std::runtime_error.
made_znode make_znode(slabs&, std::uint64_t serial, std::string_view row, std::uint64_t& sum);

/// Some that follow one another, for `database::load`.
class made_znodes {
 public:
  made_znodes() = default;
  explicit made_znodes(std::shared_ptr<slabs> memory) : memory_(std::move(memory)) {}
  made_znodes(made_znodes&&) = default;
  made_znodes& operator=(made_znodes&&) = default;
  ~made_znodes();

  /// By the one thread that takes from this memory. Errors as those of `database::load`.
  void add(std::uint64_t serial, std::string_view row);

 private:
  friend class database;
  std::shared_ptr<slabs> memory_;
  std::vector<made_znode> made_;
  std::size_t taken_ = 0;  ///< belong to a tree
  std::uint64_t sum_ = 0;
};

}  // namespace troupe::tree
