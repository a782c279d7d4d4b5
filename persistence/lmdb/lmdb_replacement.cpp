#include "persistence/lmdb/lmdb_replacement.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t max_batch_bytes = std::size_t{2} << 20;
constexpr std::size_t row_overhead_bytes = 32;

}  // namespace

bool lmdb_replacement::append(std::size_t table, std::uint64_t key, std::string_view value) {
  const auto bytes = value.size() + row_overhead_bytes;
  if (batch_bytes_ + bytes > max_batch_bytes) commit_batch();
  if (!batch_) {
    staging_.tables().ensure_room(2 * max_batch_bytes + bytes);  // The map cannot grow during a transaction.
    batch_ = staging_.tables().begin(table_txn::mode::write);
  }
  batch_bytes_ += bytes;
  return batch_->append(table, key, value);
}

void lmdb_replacement::commit_batch() {
  if (!batch_) return;
  staging_.commit_in_background(*batch_);
  batch_.reset();
  batch_bytes_ = 0;
}

void lmdb_replacement::sync() {
  commit_batch();
  staging_.sync();
}

void lmdb_replacement::commit() {
  commit_batch();
  staging_.commit();
}

}  // namespace troupe::persistence
