#pragma once
/// DATA-DIR/archive: the node's copy of the archive state (schema/backup.capnp). The functions throw
/// persistence::storage_error.

#include <filesystem>

#include "cluster/backup/messages.hpp"

namespace troupe::backup {

/// Names the repository, and no worker or backup.
saved_record record_of_repository(std::uint64_t id, std::uint32_t location);
/// Empty if there is no file. Of a record from before a restore or recovery, only the repository id is kept.
/// The token of the lease is kept only if the file was written in this place since the machine has booted: any other may be a clone's.
saved_record read_archive_file(const std::filesystem::path& data_dir);
void write_archive_file(const std::filesystem::path& data_dir, saved_record);

}  // namespace troupe::backup
