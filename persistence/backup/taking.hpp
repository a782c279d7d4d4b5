#pragma once
/// A base backup of one node's data, also while the node runs: what its disk holds as of one moment.

#include <cstdint>
#include <filesystem>
#include <functional>

#include "persistence/backup/container.hpp"
#include "persistence/backup/manifest.hpp"
#include "persistence/backup/node_log.hpp"

namespace troupe::backup {

/// Writes the checkpoint and the log behind it up to `committed`, and says what they are. Of the manifest the file's size and
/// checksum are left to the caller. `told` is given the bytes written so far, and of how many, on the caller's thread. Throws
/// persistence::storage_error.
manifest read_node(const node_files&, zxid_t committed, std::int64_t now_ms, container_writer&,
                   const std::function<void(std::uint64_t, std::uint64_t)>& told);

}  // namespace troupe::backup
