#pragma once
/// Checkpoints that cannot be written yet, because a learner is copying the current one. If the tree kept these changes instead, they
/// would add up to one checkpoint that needs several times the tree's size as memory.
///
/// What exceeds the memory limit waits in a file without a name. A crash loses the queue, but the transaction log is trimmed only up to
/// the checkpoint that was written. Failures throw storage_error.

#include <cstddef>
#include <deque>
#include <filesystem>
#include <memory>

#include "cluster/tree/database.hpp"
#include "persistence/store/medium.hpp"

namespace troupe::persistence {

class checkpoint_queue {
 public:
  checkpoint_queue(const std::filesystem::path& directory, std::size_t max_memory_bytes)
      : path_(directory / "queued"), max_memory_bytes_(max_memory_bytes) {}

  bool empty() const { return queue_.empty(); }
  void push(tree::state_delta);
  /// Returns the oldest checkpoint. The disk space is free again after the last one.
  tree::state_delta pop();
  void clear();

 private:
  struct queued {
    tree::state_delta delta;  ///< without entries if they are in the file
    std::size_t memory_bytes = 0;
    std::size_t file_bytes = 0;
  };

  std::size_t write_entries(const tree::state_delta&);
  void read_entries(queued&);

  std::filesystem::path path_;
  std::size_t max_memory_bytes_;
  std::deque<queued> queue_;
  std::size_t memory_bytes_ = 0;
  std::unique_ptr<file> file_;
  std::size_t read_offset_ = 0;
};

}  // namespace troupe::persistence
