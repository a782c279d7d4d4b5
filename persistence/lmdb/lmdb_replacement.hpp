#pragma once
/// Replaces all rows of an LMDB environment, by small commits to a staging environment. Every whole file is written this way: by an
/// install, a restore, a recovery, a rewrite and a compaction.

#include <memory>

#include "persistence/lmdb/lmdb_staging.hpp"

namespace troupe::persistence {

class lmdb_replacement final : public table_replacement {
 public:
  explicit lmdb_replacement(lmdb_env& target) : staging_(target, lmdb_staging::start::empty) {}

  bool append(std::size_t table, std::uint64_t key, std::string_view value) override;
  void commit() override;
  /// Makes the rows that were appended so far durable, and leaves the target unchanged.
  void sync();

 private:
  void commit_batch();

  lmdb_staging staging_;
  std::unique_ptr<table_txn> batch_;
  std::size_t batch_bytes_ = 0;
};

}  // namespace troupe::persistence
