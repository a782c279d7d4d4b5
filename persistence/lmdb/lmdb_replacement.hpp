#pragma once
/// Replaces all rows of an LMDB environment with a fixed amount of memory. LMDB holds the pages of a transaction in memory until it
/// commits, so the rows go to a second environment, DIRECTORY/incoming, in many commits. That file then takes the place of data.mdb.
///
/// A crash leaves the complete old file or the complete new one. The next writer that opens the environment removes `incoming`.

#include <memory>

#include "persistence/lmdb/lmdb_env.hpp"

namespace troupe::persistence {

class lmdb_replacement final : public table_replacement {
 public:
  explicit lmdb_replacement(lmdb_env& target);
  ~lmdb_replacement() override;

  bool append(std::size_t table, std::uint64_t key, std::string_view value) override;
  void commit() override;

 private:
  void commit_batch();

  lmdb_env& target_;
  std::unique_ptr<lmdb_env> staged_;
  std::unique_ptr<table_txn> batch_;
  std::size_t batch_bytes_ = 0;
};

}  // namespace troupe::persistence
