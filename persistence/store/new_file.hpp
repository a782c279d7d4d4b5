#pragma once
/// A file that gets its name when it is whole and on the disk.

#include <filesystem>
#include <string_view>

#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

/// Until `finish` it is NAME.unfinished, which goes with this object.
class new_file {
 public:
  static constexpr std::size_t large_flushes = std::size_t{1} << 20, small_flushes = std::size_t{64} << 10;

  /// So much waits for the disk at most: a node's own syncs stand behind it.
  explicit new_file(std::filesystem::path name, std::size_t flushed_at_once = large_flushes);
  ~new_file();
  new_file(const new_file&) = delete;
  new_file& operator=(const new_file&) = delete;

  void write(std::string_view);
  void finish();
  std::size_t size() const { return size_; }
  /// For changing the mode, which is 0600, or the owner before the file gets its name.
  int descriptor() const { return fd_.get(); }

 private:
  std::filesystem::path name_, temporary_;
  unique_fd fd_;
  std::size_t flushed_at_once_;
  std::size_t size_ = 0, on_disk_ = 0;
  bool named_ = false;
};

}  // namespace troupe::persistence
