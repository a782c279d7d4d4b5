#pragma once
/// Measures file systems for health::disk_budget. A directory with a project quota counts as a volume of its own.

#include <filesystem>

#include "cluster/health/disk_budget.hpp"

namespace troupe::persistence {

/// Of the volume that holds this file or directory. The free space is what `df` shows as available. Throws storage_error.
health::volume_space measure_volume(const std::filesystem::path&);

/// A store that does not exist yet counts as a part of the directory above it.
health::volumes measure_volumes(const std::filesystem::path& data_directory);
/// True if the data directory, the transaction log or the checkpoint is on a file system that is mounted read-only.
bool has_read_only_volume(const std::filesystem::path& data_directory);

/// Makes an empty file take no more space than it needs while it grows.
///
/// XFS otherwise allocates as much again ahead of a growing file, which can be nearly all of the free space. The node's other files
/// cannot rely on getting those blocks.
void limit_preallocation(int descriptor);

}  // namespace troupe::persistence
