#pragma once
/// What takes the space of a volume that is low, as measured on the node's machine.

#include <cstdint>
#include <string>

namespace troupe::status {

/// Files on other volumes count as 0.
struct disk_usage {
  std::uint64_t checkpoint_bytes = 0;
  std::uint64_t log_bytes = 0;
  std::uint64_t set_aside_bytes = 0;   ///< the folders `damaged*` and `before-*`
  std::uint64_t repository_bytes = 0;  ///< of the backup repository
  std::string repository{};            ///< its directory; empty unless it is on this volume
  std::uint64_t other_bytes = 0;       ///< everything that belongs neither to the node nor to the repository
  std::uint64_t ballast_bytes = 0;     ///< what the node would gain from the removal of its ballast
  std::int64_t checkpoint_zxid = 0;    ///< a base backup also copies the log after it; 0: unknown
};

}  // namespace troupe::status
