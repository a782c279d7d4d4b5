#include "persistence/lmdb/lmdb_staging.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>

#include "persistence/store/disk_space.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/medium.hpp"
#include "persistence/store/new_file.hpp"

namespace troupe::persistence {

namespace {

/// data.mdb may be a symbolic link to another volume.
std::filesystem::path real_file(const lmdb_env& env) {
  std::error_code error;
  auto file = std::filesystem::weakly_canonical(env.file(), error);
  if (error) fail_file(env.file(), "open", error.value());
  return file;
}

std::filesystem::path staging_directory(const lmdb_env& target, lmdb_staging::start from) {
  return real_file(target) += from == lmdb_staging::start::empty ? ".incoming" : ".next";
}

/// A single sync of the whole copy would keep the disk from the transaction log.
void copy_in_steps(const lmdb_env& from, const std::filesystem::path& to, const progress& of_bytes) {
  const auto source = open_file(from.file(), O_RDONLY);
  const auto size = from.file_bytes();
  new_file copy(to);
  limit_preallocation(copy.descriptor());
  for (std::size_t offset = 0; offset < size; offset += new_file::large_flushes) {
    copy.write(read_at(source, from.file(), new_file::large_flushes, offset));
    of_bytes(copy.size(), size);
  }
  copy.finish();
}

}  // namespace

void lmdb_staging::remove_unfinished(const lmdb_env& target) {
  for (const auto from : {start::empty, start::copy}) system_medium().move(staging_directory(target, from), {});
}

lmdb_staging::lmdb_staging(lmdb_env& target, start from, const progress& of_copy)
    : target_(target), directory_(staging_directory(target, from)) {
  if (::mkdir(directory_.c_str(), 0700) != 0) fail_file(directory_, "create", errno);
  if (from == start::copy) copy_in_steps(target, directory_ / "data.mdb", of_copy);
  staged_ = std::make_unique<lmdb_env>(directory_, 0, target_.tables_);
}

lmdb_staging::~lmdb_staging() {
  if (!staged_) return;
  staged_.reset();
  std::error_code ignored;  // The next attempt reports a directory that is left.
  std::filesystem::remove_all(directory_, ignored);
}

void lmdb_staging::commit_in_background(table_txn& txn) {
  // Some file systems ignore sync_file_range, and it does not empty the disk's cache.
  constexpr int max_unsynced_commits = 8;
  constexpr unsigned write_and_wait = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  mdb_filehandle_t descriptor = -1;
  if (const auto rc = mdb_env_get_fd(staged_->env_, &descriptor)) staged_->fail("set up", rc);
  if (const auto rc = mdb_env_set_flags(staged_->env_, MDB_NOSYNC, 1)) staged_->fail("set up", rc);
  // The kernel reports a failed write only once, so the last sync would not repeat this error.
  const auto write_out = [&](unsigned flags) {
    if (::sync_file_range(descriptor, 0, 0, flags) != 0 && errno != ENOSYS) staged_->fail("write", errno);
  };
  if (unsynced_commits_ >= max_unsynced_commits) sync();
  if (unsynced_commits_ != 0) write_out(write_and_wait);
  ++unsynced_commits_;
  txn.commit();
  write_out(SYNC_FILE_RANGE_WRITE);
}

void lmdb_staging::sync() {
  if (unsynced_commits_ == 0) return;
  if (const auto rc = mdb_env_sync(staged_->env_, 1)) staged_->fail("commit", rc);
  unsynced_commits_ = 0;
}

void lmdb_staging::commit() {
  sync();
  const auto complete = staged_->file();
  staged_.reset();
  target_.replace_file(complete, real_file(target_));
  // If we stop before this line, the next writer removes the directory, and that removal also syncs the new name.
  system_medium().move(directory_, {});
}

}  // namespace troupe::persistence
