#pragma once
/// A base backup of one node's data, also while the node runs: what its disk holds as of one moment.

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>

#include "base/progress.hpp"
#include "persistence/backup/repository/container.hpp"
#include "persistence/backup/repository/log_spool.hpp"
#include "persistence/backup/repository/manifest.hpp"
#include "persistence/backup/repository/node_log.hpp"

namespace troupe::backup {

/// Compression is most of the work, so a large base backup that need not spare the node gets threads for it.
compression compression_for(const node_files&);

/// Writes the checkpoint and the log behind it up to `committed`, and says what they are. Of the manifest the file's size and
/// checksum are left to the caller. Throws persistence::storage_error.
manifest read_node(const node_files&, zxid_t committed, std::int64_t now_ms, container_writer&, log_spool&,
                   const persistence::progress&);

}  // namespace troupe::backup
