#include "persistence/lmdb/lmdb_env.hpp"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <memory>

#include "base/resident_memory.hpp"
#include "persistence/lmdb/free_pages.hpp"
#include "persistence/lmdb/lmdb_replacement.hpp"
#include "persistence/lmdb/lmdb_trial.hpp"
#include "persistence/store/disk_space.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/medium.hpp"

namespace troupe::persistence {

namespace {

/// LMDB's own table of free pages: the transaction that freed them -> their number, then each. Readers may look.
constexpr MDB_dbi free_pages = 0;

MDB_val val(std::string_view s) { return {s.size(), const_cast<char*>(s.data())}; }
MDB_val val(const std::uint64_t& key) { return {sizeof key, const_cast<std::uint64_t*>(&key)}; }

/// LMDB's lock file selects the current root of data.mdb, so no process may open one of the two files before a replacement and the
/// other one after it. The lock is on the directory, because both files are replaced.
class file_pair_lock {
 public:
  file_pair_lock(const std::filesystem::path& directory, int operation)
      : directory_(open_file(directory, O_RDONLY | O_DIRECTORY, true)) {
    while (directory_ && ::flock(directory_.get(), operation) != 0)
      if (errno != EINTR) fail_file(directory, "lock", errno);
  }
  /// Closing is not enough while a child process has a copy of the descriptor.
  ~file_pair_lock() { ::flock(directory_.get(), LOCK_UN); }

 private:
  unique_fd directory_;
};

/// Btrfs needs free space even to overwrite a page of a mapped file, unless the file got this attribute while it was empty. Other file
/// systems refuse it. No file with data may have it, because it also turns off the checksums by which Btrfs repairs a mirror.
void disable_copy_on_write(const unique_fd& file) {
  int flags = 0;
  ::ioctl(file.get(), FS_IOC_GETFLAGS, &flags);
  flags |= FS_NOCOW_FL;
  ::ioctl(file.get(), FS_IOC_SETFLAGS, &flags);
}

/// LMDB writes to a map of its lock file, which it creates without blocks. On a full disk that would be SIGBUS instead of an error.
/// A file with blocks is left alone: it may be in use, and closing it would release the locks of this process.
void allocate_lock_file(const std::filesystem::path& file) {
  constexpr off_t lock_file_bytes = 8192;  // for LMDB's default of 126 readers
  struct stat found{};
  const bool exists = ::stat(file.c_str(), &found) == 0;
  if (exists && found.st_blocks != 0) return;
  const unique_fd descriptor(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  // LMDB reports all other problems, or does without the file.
  if (!descriptor) return;
  disable_copy_on_write(descriptor);
  if (::fallocate(descriptor.get(), 0, 0, lock_file_bytes) == 0) return;
  if (errno == ENOSPC || errno == EDQUOT) fail_file(file, "create", errno);
}

/// A file of release 0.8 or earlier cannot get limit_preallocation, so it returns what XFS has allocated beyond its end. Otherwise
/// the node would refuse writes on a disk that only looks full. After a failure the disk only looks fuller than it is.
void release_preallocation(MDB_env* env) {
  constexpr off_t tolerated_bytes = 2 << 20;
  mdb_filehandle_t descriptor = -1;
  struct stat file{};
  struct statfs system{};
  if (mdb_env_get_fd(env, &descriptor) != 0 || ::fstat(descriptor, &file) != 0) return;
  if (file.st_blocks * S_BLKSIZE <= file.st_size + tolerated_bytes) return;
  if (::fstatfs(descriptor, &system) != 0 || system.f_type != XFS_SUPER_MAGIC) return;
  // A write transaction keeps all other writers from extending the file between these two calls.
  MDB_txn* write_lock = nullptr;
  if (mdb_txn_begin(env, nullptr, 0, &write_lock) != 0) return;
  [[maybe_unused]] const bool is_released =
      ::fstat(descriptor, &file) == 0 && ::ftruncate(descriptor, file.st_size) == 0;
  mdb_txn_abort(write_lock);
}

}  // namespace

// ---- environment

lmdb_env::lmdb_env(std::filesystem::path directory, std::size_t map_size_bytes, std::vector<const char*> tables,
                   access a)
    : directory_(std::move(directory)),
      file_(directory_ / "data.mdb"),
      tables_(std::move(tables)),
      access_(a),
      map_size_(std::max<std::size_t>(map_size_bytes, 1u << 20)) {
  if (access_ == access::read_write) lmdb_staging::remove_unfinished(*this);
  open();
}

lmdb_env::~lmdb_env() { close(); }

void lmdb_env::fail(std::string_view operation, int code) const {
  // LMDB registers a reader by locking the byte at its process id.
  if (code == EAGAIN && access_ == access::beside_writer)
    throw storage_error(
        file_.string() + ": is in use by a process in another container that has the same process id (" +
        std::to_string(::getpid()) + "); run this command in the node's container, or share its PID namespace");
  auto text =
      file_.string() + ": cannot " + std::string(operation) + ": " + mdb_strerror(code) + "; " + advice(code, file_);
  if (code == MDB_MAP_FULL) throw map_full(text);
  if (code == MDB_INVALID || code == MDB_CORRUPTED || code == MDB_PAGE_NOTFOUND || code == MDB_VERSION_MISMATCH)
    throw data_damage(file_.string() + ": cannot " + std::string(operation) + ": " + mdb_strerror(code));
  throw storage_error(text);
}

void lmdb_env::open() {
  std::optional<file_pair_lock> lock;
  if (access_ == access::beside_writer) lock.emplace(directory_, LOCK_SH);
  std::error_code ignored;
  const bool only_read = access_ != access::read_write;
  auto fresh = !only_read && !std::filesystem::exists(file_, ignored);
  if (!only_read) allocate_lock_file(directory_ / "lock.mdb");
  if (fresh) limit_preallocation(open_file(file_, O_RDWR | O_CREAT).get());
  if (auto rc = mdb_env_create(&env_)) env_ = nullptr, fail("set up", rc);
  try {
    mdb_env_set_mapsize(env_, map_size_);
    mdb_env_set_maxdbs(env_, static_cast<MDB_dbi>(tables_.size()));
    const unsigned flags = (read_ahead_ ? 0 : MDB_NORDAHEAD) | MDB_NOTLS | (only_read ? MDB_RDONLY : 0) |
                           (access_ == access::read_only ? MDB_NOLOCK : 0);
    if (auto rc = mdb_env_open(env_, directory_.c_str(), flags, 0600)) fail("open", rc);
    // LMDB leaves this one to the programs that we start, a user's commands for backups among them.
    int descriptor = -1;
    if (mdb_env_get_fd(env_, &descriptor) == 0) ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);
    MDB_stat st;
    if (auto rc = mdb_env_stat(env_, &st)) fail("open", rc);
    page_size_ = st.ms_psize;
    MDB_envinfo info;
    if (auto rc = mdb_env_info(env_, &info)) fail("open", rc);
    map_size_ = info.me_mapsize;  // larger than asked for if what is there needs more
    const auto have = file_bytes();
    const bool lacks_pages = !fresh && used_bytes() > have &&
                             !pages_are_free(*system_medium().open(file_, medium::mode::read), page_size_,
                                             have / page_size_, used_bytes() / page_size_);
    // If a running node has committed meanwhile, the size and the pages that were read belong to different commits.
    MDB_envinfo later;
    if (auto rc = mdb_env_info(env_, &later)) fail("open", rc);
    if (lacks_pages && later.me_last_txnid == info.me_last_txnid)
      throw data_damage(file_.string() + ": truncated: has " + std::to_string(have) + " bytes, needs " +
                        std::to_string(used_bytes()));
    if (access_ == access::read_only) require_readable(directory_);
    handles_.clear();
    MDB_txn* txn = nullptr;
    if (auto rc = mdb_txn_begin(env_, nullptr, only_read ? MDB_RDONLY : 0, &txn)) fail("begin a transaction", rc);
    for (auto name : tables_) {
      MDB_dbi handle;
      if (auto rc = mdb_dbi_open(txn, name, (only_read ? 0 : MDB_CREATE) | MDB_INTEGERKEY, &handle))
        mdb_txn_abort(txn), fail("open a table", rc);
      handles_.push_back(handle);
    }
    if (auto rc = mdb_txn_commit(txn)) fail("commit", rc);
    find_map();
    if (fresh) sync_directory(directory_);
  } catch (...) {
    close();
    throw;
  }
}

void lmdb_env::close() {
  if (env_) mdb_env_close(env_);
  env_ = nullptr;
}

void lmdb_env::count_readers(int more) {
  const std::lock_guard hold(readers_mutex_);
  readers_ += more;
  if (readers_ == 0) no_readers_.notify_all();
}

void lmdb_env::wait_for_readers() {
  std::unique_lock hold(readers_mutex_);
  no_readers_.wait(hold, [this] { return readers_ == 0; });
}

void lmdb_env::reopen() {
  wait_for_readers();
  close();
  release_free_memory();
  open();
}

void lmdb_env::replace_file(const std::filesystem::path& complete, const std::filesystem::path& ours) {
  wait_for_readers();
  const file_pair_lock lock(directory_, LOCK_EX);
  close();
  system_medium().move(directory_ / "lock.mdb", {});
  if (::rename(complete.c_str(), ours.c_str()) != 0) fail_file(ours, "replace", errno);
  sync_directory(ours.parent_path());
  open();
}

std::unique_ptr<table_replacement> lmdb_env::begin_replacement(std::size_t) {
  return std::make_unique<lmdb_replacement>(*this);
}

std::unique_ptr<staged_tables> lmdb_env::stage_copy(const progress& of_bytes) {
  if (!health::disk_budget::has_room_for_second_file(space(), file_bytes())) return nullptr;
  reopen();  // LMDB keeps the page buffers of earlier transactions, and the copy has its own.
  return std::make_unique<lmdb_staging>(*this, lmdb_staging::start::copy, of_bytes);
}

bool lmdb_env::is_outdated() const {
  mdb_filehandle_t fd = -1;
  struct stat opened{};
  struct stat named{};
  return access_ == access::beside_writer && mdb_env_get_fd(env_, &fd) == 0 && ::fstat(fd, &opened) == 0 &&
         ::stat(file_.c_str(), &named) == 0 && opened.st_ino != named.st_ino;
}

std::size_t lmdb_env::used_bytes() const {
  MDB_envinfo info;
  if (auto rc = mdb_env_info(env_, &info)) fail("read its description", rc);
  return (info.me_last_pgno + 1) * page_size_;
}

std::size_t lmdb_env::file_bytes() const {
  struct stat st;
  // A recovery in place goes on reading the files that it has set aside.
  mdb_filehandle_t fd = -1;
  const bool may_have_moved = access_ == access::read_only && mdb_env_get_fd(env_, &fd) == 0;
  if ((may_have_moved ? ::fstat(fd, &st) : ::stat(file_.c_str(), &st)) != 0) fail_file(file_, "stat", errno);
  return static_cast<std::size_t>(st.st_size);
}

std::size_t lmdb_env::reusable_bytes() {
  lmdb_txn txn(*this, table_txn::mode::read);
  lmdb_cursor c(txn, free_pages);
  std::size_t pages = 0;
  for (bool any = c.first(); any; any = c.next()) {
    std::size_t n = 0;
    if (c.value().size() >= sizeof n) std::memcpy(&n, c.value().data(), sizeof n);
    pages += n;
  }
  return pages * page_size_;
}

health::volume_space lmdb_env::space() const { return measure_volume(file_); }

std::size_t lmdb_env::map_size_for(std::size_t more_bytes) const {
  // Twice: a page is copied before it changes, and large values take whole pages.
  const std::size_t needed = used_bytes() + 2 * more_bytes + (128u << 10);
  std::size_t size = map_size_;
  while (needed > size / 5 * 4) size *= 2;
  return size;
}

void lmdb_env::ensure_room(std::size_t bytes) {
  while (map_size_for(bytes) > map_size_) grow();
}

void lmdb_env::grow() {
  wait_for_readers();
  drop_resident();
  if (auto rc = mdb_env_set_mapsize(env_, map_size_ * 2)) fail("grow the map", rc);
  map_size_ *= 2;
  find_map();
  if (read_ahead_) advise(MADV_NORMAL, map_.size());  // the new map has the advice that it was opened with
}

/// LMDB tells the address of its map only for fixed maps. But whatever is read lies in it, and the kernel knows its ends.
void lmdb_env::find_map() {
  map_ = {};
  lmdb_txn txn(*this, table_txn::mode::read);
  const auto inside = txn.any_address();
  std::ifstream maps("/proc/self/maps");
  map_ = range_around(maps, inside);
}

void lmdb_env::read_ahead(bool on) {
  read_ahead_ = on;
  advise(on ? MADV_NORMAL : MADV_RANDOM, map_.size());  // also where the file will grow
}

void lmdb_env::prefetch() {
  int fd;
  if (mdb_env_get_fd(env_, &fd) == 0) ::posix_fadvise(fd, 0, 0, POSIX_FADV_WILLNEED);
}

void lmdb_env::drop_resident() { advise(MADV_DONTNEED, std::min(map_.size(), file_bytes())); }

void lmdb_env::advise(int advice, std::size_t bytes) {
  if (map_.begin != 0) ::madvise(reinterpret_cast<void*>(map_.begin), bytes, advice);
}

std::unique_ptr<table_txn> lmdb_env::begin(table_txn::mode m) { return std::make_unique<lmdb_txn>(*this, m); }

// ---- transaction

lmdb_txn::lmdb_txn(lmdb_env& env, mode m) : env_(env), reads_(m == mode::read) {
  // A backup that was killed as it read would keep all pages from being used again. Without a reader it costs no system call.
  if (m == mode::write) mdb_reader_check(env_.env_, nullptr);
  if (auto rc = mdb_txn_begin(env_.env_, nullptr, m == mode::read ? MDB_RDONLY : 0, &txn_))
    txn_ = nullptr, env_.fail("begin a transaction", rc);
  if (reads_) env_.count_readers(1);
}

lmdb_txn::~lmdb_txn() {
  if (txn_) mdb_txn_abort(txn_);
  if (reads_) env_.count_readers(-1);
}

std::uintptr_t lmdb_txn::any_address() {
  MDB_dbi names = 0;  // the table of the tables, which is never empty
  if (auto rc = mdb_dbi_open(txn_, nullptr, 0, &names)) env_.fail("open a table", rc);
  MDB_cursor* cursor = nullptr;
  if (auto rc = mdb_cursor_open(txn_, names, &cursor)) env_.fail("open a cursor", rc);
  MDB_val key{};
  MDB_val value{};
  const auto rc = mdb_cursor_get(cursor, &key, &value, MDB_FIRST);
  mdb_cursor_close(cursor);
  if (rc) env_.fail("read", rc);
  return reinterpret_cast<std::uintptr_t>(value.mv_data);
}

std::optional<std::string_view> lmdb_txn::get(std::size_t table, std::uint64_t key) {
  auto k = val(key);
  MDB_val v;
  auto rc = mdb_get(txn_, env_.handles_[table], &k, &v);
  if (rc == MDB_NOTFOUND) return std::nullopt;
  if (rc) env_.fail("read", rc);
  return std::string_view(static_cast<const char*>(v.mv_data), v.mv_size);
}

void lmdb_txn::put(std::size_t table, std::uint64_t key, std::string_view value) {
  auto k = val(key), v = val(value);
  if (auto rc = mdb_put(txn_, env_.handles_[table], &k, &v, 0)) env_.fail("write", rc);
}

char* lmdb_txn::reserve(std::size_t table, std::uint64_t key, std::size_t size, bool append) {
  auto k = val(key);
  MDB_val v{size, nullptr};
  auto rc = mdb_put(txn_, env_.handles_[table], &k, &v, MDB_RESERVE | (append ? MDB_APPEND : 0));
  if (append && rc == MDB_KEYEXIST) return nullptr;
  if (rc) env_.fail("write", rc);
  return static_cast<char*>(v.mv_data);
}

bool lmdb_txn::erase(std::size_t table, std::uint64_t key) {
  auto k = val(key);
  auto rc = mdb_del(txn_, env_.handles_[table], &k, nullptr);
  if (rc && rc != MDB_NOTFOUND) env_.fail("erase", rc);
  return rc == 0;
}

void lmdb_txn::clear(std::size_t table) {
  if (auto rc = mdb_drop(txn_, env_.handles_[table], 0)) env_.fail("erase", rc);
}

std::unique_ptr<table_cursor> lmdb_txn::cursor(std::size_t table) {
  return std::make_unique<lmdb_cursor>(*this, env_.handles_[table]);
}

void lmdb_txn::commit() {
  auto rc = mdb_txn_commit(txn_);
  txn_ = nullptr;
  if (rc) env_.fail("commit", rc);
  if (!reads_) release_preallocation(env_.env_);
}

// ---- cursor

lmdb_cursor::lmdb_cursor(lmdb_txn& txn, MDB_dbi table) : env_(txn.env_) {
  if (auto rc = mdb_cursor_open(txn.txn_, table, &cursor_)) env_.fail("open a cursor", rc);
}

lmdb_cursor::~lmdb_cursor() { mdb_cursor_close(cursor_); }

bool lmdb_cursor::at_or_after(std::uint64_t key) { return move(MDB_SET_RANGE, val(key)); }

bool lmdb_cursor::move(MDB_cursor_op op, MDB_val k) {
  MDB_val v{};
  auto rc = mdb_cursor_get(cursor_, &k, &v, op);
  if (rc == MDB_NOTFOUND) return false;
  if (rc) env_.fail("read", rc);
  if (k.mv_size != sizeof key_) env_.fail("read a key", MDB_CORRUPTED);
  std::memcpy(&key_, k.mv_data, sizeof key_);
  value_ = {static_cast<const char*>(v.mv_data), v.mv_size};
  return true;
}

void lmdb_cursor::erase() {
  if (auto rc = mdb_cursor_del(cursor_, 0)) env_.fail("erase", rc);
}

}  // namespace troupe::persistence
