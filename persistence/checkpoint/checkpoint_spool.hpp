#pragma once
/// The parts of a checkpoint in a scratch file. This ends a checkpoint whose tree changes faster than the checkpointer writes: the
/// thread that applies the transactions also fills the spool, so clients cannot outrun it.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "cluster/tree/state_changes.hpp"
#include "persistence/store/medium.hpp"

namespace troupe::persistence {

class checkpoint_spool {
 public:
  checkpoint_spool(std::unique_ptr<file> scratch, std::size_t part_bytes, std::uint64_t max_file_bytes)
      : file_(std::move(scratch)), part_bytes_(part_bytes), max_file_bytes_(max_file_bytes) {}

  /// Takes one part. Returns it instead of storing it if no change is left, or if the file is full; in that case it is partial.
  std::optional<tree::state_changes> fill(tree::database&);
  /// The spool must take twice as many changes as are added. While it lags, no transaction should be applied.
  bool lags() const { return changes_owed_ > 0; }

  bool empty() const { return parts_.empty(); }
  /// Removes the oldest part.
  tree::state_delta pop();

 private:
  struct stored_part {
    zxid_t zxid;
    std::size_t offset;
    std::size_t size;
    std::uint32_t checksum;
  };

  void push(tree::state_delta);

  std::unique_ptr<file> file_;
  std::size_t part_bytes_;
  std::uint64_t max_file_bytes_;
  std::size_t file_bytes_ = 0;
  std::size_t changes_left_ = SIZE_MAX;
  std::size_t changes_owed_ = 0;
  std::deque<stored_part> parts_;
};

}  // namespace troupe::persistence
