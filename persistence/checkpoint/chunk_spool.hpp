#pragma once
/// Keeps chunks of a leader's checkpoint on disk until the last one has arrived. LMDB holds the pages of an install in memory until
/// it commits, and there is room for them only after the node has released its old tree.
///
/// The file has no name, so a crash leaves no data behind. The install verifies the checksum of each row. Failures throw storage_error.

#include <cstddef>
#include <deque>
#include <filesystem>
#include <memory>

#include "persistence/store/medium.hpp"
#include "persistence/store/state_store.hpp"

namespace troupe::persistence {

class chunk_spool {
 public:
  explicit chunk_spool(const std::filesystem::path& directory) : path_(directory / "incoming") {}

  bool empty() const { return chunks_.empty(); }
  void push(const zab::snap_chunk&);
  /// Returns the oldest chunk. The disk space is free again after the last one.
  zab::snap_chunk pop();
  void clear();

 private:
  struct spooled {
    zab::snap_chunk header;  ///< without the rows
    std::size_t offset;
    std::size_t size;
  };

  std::filesystem::path path_;
  std::unique_ptr<file> file_;
  std::deque<spooled> chunks_;
};

}  // namespace troupe::persistence
