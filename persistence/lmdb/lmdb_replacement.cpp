#include "persistence/lmdb/lmdb_replacement.hpp"

#include <sys/stat.h>

#include <cerrno>

#include "persistence/store/file_io.hpp"
#include "persistence/store/medium.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t max_batch_bytes = std::size_t{2} << 20;
constexpr std::size_t row_overhead_bytes = 32;

}  // namespace

lmdb_replacement::lmdb_replacement(lmdb_env& target) : target_(target) {
  const auto directory = target_.staging_directory();
  if (::mkdir(directory.c_str(), 0700) != 0) fail_file(directory, "create", errno);
  staged_ = std::make_unique<lmdb_env>(directory, max_batch_bytes, target_.tables_);
}

lmdb_replacement::~lmdb_replacement() {
  if (!staged_) return;
  batch_.reset();
  staged_.reset();
  std::error_code ignored;  // The next replacement reports a directory that is left.
  std::filesystem::remove_all(target_.staging_directory(), ignored);
}

bool lmdb_replacement::append(std::size_t table, std::uint64_t key, std::string_view value) {
  const auto bytes = value.size() + row_overhead_bytes;
  if (batch_bytes_ + bytes > max_batch_bytes) commit_batch();
  if (!batch_) {
    staged_->ensure_room(2 * max_batch_bytes + bytes);  // The map cannot grow during a transaction.
    batch_ = staged_->begin(table_txn::mode::write);
  }
  batch_bytes_ += bytes;
  return batch_->append(table, key, value);
}

void lmdb_replacement::commit_batch() {
  if (!batch_) return;
  batch_->commit();
  batch_.reset();
  batch_bytes_ = 0;
}

void lmdb_replacement::commit() {
  commit_batch();
  const auto file = staged_->file();
  staged_.reset();
  target_.replace_file(file);
  // If we stop before this line, the next writer removes the directory, and that removal also syncs the new name.
  system_medium().move(target_.staging_directory(), {});
}

}  // namespace troupe::persistence
