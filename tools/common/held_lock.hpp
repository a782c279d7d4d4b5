#pragma once
/// Keeps two commands from working on the same files.

#include <filesystem>

#include "base/unique_fd.hpp"

namespace troupe::tools {

/// An flock, held while it lives. Waits for whoever has it.
class held_lock {
 protected:
  held_lock(const std::filesystem::path& file, int open_flags);

 private:
  unique_fd file_;
};

/// Against another command that changes the directory.
struct directory_lock : held_lock {
  explicit directory_lock(const std::filesystem::path& directory);
};

}  // namespace troupe::tools
