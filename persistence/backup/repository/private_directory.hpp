#pragma once
/// A directory for temporary files that only its creator uses: PARENT/.troupe-tmp-XXXXXX, with mode 0700. The parent may be shared with
/// other programs, as TMPDIR is. A killed process leaves its directory behind, and a later process removes it.

#include <filesystem>
#include <utility>
#include "persistence/store/file_io.hpp"

namespace troupe::backup {

class private_directory {
 public:
  explicit private_directory(std::filesystem::path parent) : parent_(std::move(parent)) {}
  ~private_directory();
  private_directory(const private_directory&) = delete;
  private_directory& operator=(const private_directory&) = delete;

  /// The first call creates the directory, so a reader needs no writable parent. Throws persistence::storage_error.
  const std::filesystem::path& path() const;

 private:
  std::filesystem::path parent_;
  mutable std::filesystem::path path_;
  mutable unique_fd lock_;  ///< shows that the directory is in use
};

}  // namespace troupe::backup
