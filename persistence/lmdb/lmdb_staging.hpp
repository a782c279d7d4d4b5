#pragma once
/// A second LMDB environment beside data.mdb, whose file takes the place of data.mdb when it is complete. LMDB holds the pages of a
/// transaction in memory until it commits, so this is how a change of any size is atomic with a fixed amount of memory.
///
/// A crash leaves the complete old file or the complete new one. The next writer removes the unfinished environment.

#include <memory>

#include "persistence/lmdb/lmdb_env.hpp"

namespace troupe::persistence {

class lmdb_staging final : public staged_tables {
 public:
  enum class start { empty, copy };  ///< One of each can exist at a time.
  lmdb_staging(lmdb_env& target, start, const progress& of_copy = no_progress);
  ~lmdb_staging() override;
  static void remove_unfinished(const lmdb_env& target);

  table_store& tables() override { return *staged_; }
  /// Commits a transaction of tables(), and lets the disk write it while the caller makes the next one. It first waits for the
  /// previous one, so the node's own syncs never queue behind more than one.
  void commit_in_background(table_txn&);
  /// Waits until all transactions are durable.
  void sync();
  void commit() override;

 private:
  lmdb_env& target_;
  std::filesystem::path directory_;
  std::unique_ptr<lmdb_env> staged_;
  int unsynced_commits_ = 0;
};

}  // namespace troupe::persistence
