#include "persistence/store/medium.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <random>
#include <utility>

#include "base/clock.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/lmdb/lmdb_env.hpp"
#include "persistence/store/disk_space.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/moving.hpp"
#include "persistence/store/new_file.hpp"
#include "persistence/store/volume.hpp"

namespace troupe::persistence {

namespace {

class system_file : public file {
 public:
  system_file(unique_fd fd, std::filesystem::path name) : fd_(std::move(fd)), name_(std::move(name)) {}

  std::size_t size() const override {
    struct stat st;
    if (::fstat(fd_.get(), &st) != 0) fail_file(name_, "stat", errno);
    return static_cast<std::size_t>(st.st_size);
  }
  std::string read_at(std::size_t size, std::size_t offset) const override {
    return persistence::read_at(fd_, name_, size, offset);
  }
  void write_at(std::string_view bytes, std::size_t offset) override {
    persistence::write_at(fd_, name_, bytes, offset);
  }
  void sync() override { sync_data(fd_, name_); }

  /// Advises the kernel how to cache a part of the file. A size of 0 stands for the rest of the file.
  void advise(int advice, std::size_t size, std::size_t offset) const {
    ::posix_fadvise(fd_.get(), static_cast<off_t>(offset), static_cast<off_t>(size), advice);
  }

 private:
  unique_fd fd_;
  std::filesystem::path name_;
};

/// A small file that is read once and then overwritten in place, such as the journal. It is cached in single pages, because the
/// large folios of the kernel's own read-ahead make every small sync more expensive.
///
/// Single pages slow down large writes, though. A large write therefore drops the cached pages that it overwrites, and the kernel
/// gives it large folios if the file system has them. The sync after that write drops those folios. The next smaller write to that
/// place goes page by page, because the kernel makes a new folio as large as the write.
class overwritten_file : public system_file {
 public:
  overwritten_file(unique_fd fd, std::filesystem::path name) : system_file(std::move(fd), std::move(name)) {
    constexpr std::size_t step_bytes = 128 << 10;  // The kernel cuts a request to the read-ahead limit of the device.
    for (std::size_t at = 0, end = size(); at < end; at += step_bytes) advise(POSIX_FADV_WILLNEED, step_bytes, at);
  }

  void write_at(std::string_view bytes, std::size_t offset) override {
    const bool is_large = bytes.size() >= large_write_bytes;
    const bool was_dropped = mark_pages(bytes.size(), offset, is_large);
    if (is_large) {
      large_size_ = bytes.size();
      large_offset_ = offset;
      advise(POSIX_FADV_DONTNEED, large_size_, large_offset_);
    }
    const auto step = was_dropped && !is_large ? page_bytes : bytes.size();
    for (std::size_t at = 0; at < bytes.size(); at += step) system_file::write_at(bytes.substr(at, step), offset + at);
  }
  void sync() override {
    system_file::sync();
    if (large_size_ != 0) advise(POSIX_FADV_DONTNEED, std::exchange(large_size_, 0), large_offset_);
  }

 private:
  static constexpr std::size_t page_bytes = 4096;
  /// Larger than any block whose sync overlaps (actors/storage/log_writer.cpp), because another descriptor syncs such a block.
  static constexpr std::size_t large_write_bytes = 128 << 10;

  /// Returns whether any of these pages was marked as dropped before.
  bool mark_pages(std::size_t size, std::size_t offset, bool is_dropped) {
    const auto end = (offset + size + page_bytes - 1) / page_bytes;
    if (dropped_pages_.size() < end) dropped_pages_.resize(end);
    bool was_dropped = false;
    for (auto page = offset / page_bytes; page < end; ++page) {
      was_dropped = was_dropped || dropped_pages_[page];
      dropped_pages_[page] = is_dropped;
    }
    return was_dropped;
  }

  std::vector<bool> dropped_pages_;
  std::size_t large_size_ = 0, large_offset_ = 0;  ///< of the last large write, until it is synced
};

int flags_of(medium::mode m) {
  switch (m) {
    case medium::mode::read:
      return O_RDONLY;
    case medium::mode::write:
      return O_RDWR;
    case medium::mode::create:
      return O_RDWR | O_CREAT;
    case medium::mode::truncate:
      return O_RDWR | O_CREAT | O_TRUNC;
  }
  throw std::logic_error("medium: mode " + std::to_string(static_cast<int>(m)));
}

/// DIR/lock is shared with commands that only read, so two replacements exclude each other at the directory itself.
std::shared_ptr<void> lock_for_staging(const std::filesystem::path& directory) {
  auto stopped = lock_for_reading(directory);
  auto own = open_file(directory, O_RDONLY | O_DIRECTORY);
  if (::flock(own.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    throw storage_error(directory.string() + ": another restore or recovery is in progress; wait until it has ended");
  return std::make_shared<std::pair<std::shared_ptr<void>, unique_fd>>(std::move(stopped), std::move(own));
}

class the_system : public volume {
 public:
  std::unique_ptr<file> open(const std::filesystem::path& name, mode m) override {
    auto fd = open_file(name, flags_of(m), m == mode::read || m == mode::write);
    if (!fd) return nullptr;
    if (m == mode::write) return std::make_unique<overwritten_file>(std::move(fd), name);
    auto opened = std::make_unique<system_file>(std::move(fd), name);
    // A backup reads the journal of a running node, and read-ahead would cache it in large folios.
    if (m == mode::read) opened->advise(POSIX_FADV_RANDOM, 0, 0);
    return opened;
  }
  bool exists(const std::filesystem::path& name) const override {
    std::error_code ignored;
    return std::filesystem::exists(name, ignored);
  }
  std::uint64_t birth(const std::filesystem::path& name) const override {
    struct statx found {};
    if (::statx(AT_FDCWD, name.c_str(), 0, STATX_BTIME, &found) != 0 || (found.stx_mask & STATX_BTIME) == 0) return 0;
    return static_cast<std::uint64_t>(found.stx_btime.tv_sec) * 1'000'000'000 + found.stx_btime.tv_nsec;
  }
  void sync_directory(const std::filesystem::path& name) override { persistence::sync_directory(name); }
  void move(const std::filesystem::path& from, const std::filesystem::path& to) override { move_path(from, to); }
  void replace(const std::filesystem::path& name, std::string_view content) override {
    new_file next(name);
    next.write(content);
    next.finish();
  }
  std::unique_ptr<table_store> open_tables(const std::filesystem::path& directory, std::size_t map_size_bytes,
                                           const std::vector<const char*>& tables) override {
    make_directory(directory);
    return std::make_unique<lmdb_env>(directory, map_size_bytes, tables);
  }
  std::uint64_t fresh_id() override {
    std::random_device random;
    std::uint64_t id = 0;
    while (id == 0) id = std::uint64_t{random()} << 32 | random();
    return id;
  }

  bool has_directory(const std::filesystem::path& name) const override { return check_directory(name); }
  std::vector<std::string> list(const std::filesystem::path& directory) const override {
    std::vector<std::string> names;
    std::error_code failed;
    for (std::filesystem::directory_iterator at(directory, failed), end; !failed && at != end; at.increment(failed))
      names.push_back(at->path().filename());
    if (failed) fail_file(directory, "read", failed.value());
    return names;
  }
  bool is_empty_store(const std::filesystem::path& name) const override { return persistence::is_empty_store(name); }
  std::uint64_t free_bytes(const std::filesystem::path& name) const override { return measure_volume(name).free_bytes; }
  std::int64_t now_ms() const override { return system_clock_ms(); }
  void make_directory(const std::filesystem::path& name) override { persistence::make_directory(name); }
  void make_owned_directory(const std::filesystem::path& given) override {
    const auto directory = (std::filesystem::absolute(given) / "").parent_path();
    std::filesystem::path walked;
    for (const auto& name : directory.parent_path()) {
      walked /= name;
      std::error_code reported_below;
      if (std::filesystem::create_directory(walked, reported_below)) inherit_owner(walked, walked.parent_path());
    }
    make_directory(given);
    // A new disk belongs to root too.
    struct stat found {};
    if (::stat(directory.c_str(), &found) == 0 && found.st_uid == 0) inherit_owner(directory, directory.parent_path());
  }
  void give_to_owner(const std::filesystem::path& made) override {
    inherit_owner(made, made.parent_path());
    if (!std::filesystem::is_directory(std::filesystem::symlink_status(made))) return;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(made))
      inherit_owner(entry.path(), made.parent_path());
  }
  std::shared_ptr<void> lock(const std::filesystem::path& directory, lock_kind kind) override {
    return kind == lock_kind::exclusive ? lock_directory(directory) : lock_for_staging(directory);
  }
};

}  // namespace

volume& system_volume() {
  static the_system one;
  return one;
}

medium& system_medium() { return system_volume(); }

}  // namespace troupe::persistence
