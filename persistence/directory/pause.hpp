#pragma once
/// DIR/pause: while a command holds the lock of this file, the node releases its data directory and waits. The kernel ends the lock
/// with the command, so the node never waits for a command that has died.

#include <filesystem>

#include "base/unique_fd.hpp"

namespace troupe::persistence {

bool is_paused(const std::filesystem::path& directory);
/// True if a node has the lock of the directory.
bool is_used_by_node(const std::filesystem::path& directory);

class paused_node {
 public:
  /// Returns when no node uses the directory. Throws storage_error.
  explicit paused_node(const std::filesystem::path& directory);
  ~paused_node();
  paused_node(const paused_node&) = delete;
  paused_node& operator=(const paused_node&) = delete;

 private:
  std::filesystem::path file_;
  unique_fd lock_;
};

}  // namespace troupe::persistence
