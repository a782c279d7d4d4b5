#pragma once
/// The process that makes the file of the admin command `snapshot`. The node starts it as `troupe backup snapshot` for one request.
/// It builds a second tree from the node's data directory, so the node neither pauses nor copies anything.
///
/// Its standard output begins with two jute longs, the zxid and the size of the snapshot, and the snapshot follows. After a failure
/// both are 0, and the reason follows.

#include <cstddef>
#include <cstdint>
#include <filesystem>

#include "schema/ids.hpp"

namespace troupe::snapshot_service {

/// The exit status of a process that has ended its stream early, because it and the node were about to exceed `memory`.
inline constexpr int memory_shortage_status = 3;

inline constexpr std::size_t header_bytes = 16;

struct options {
  std::filesystem::path data;      ///< the node's data directory
  zxid_t applied = 0;              ///< The node has applied this transaction, and the snapshot has at least that one.
  std::uint64_t memory_bytes = 0;  ///< that the node and this process may use together; 0: no limit is known
};

/// Exits the process, with the code 0 only if the complete snapshot was written.
[[noreturn]] void run(const options&);

}  // namespace troupe::snapshot_service
