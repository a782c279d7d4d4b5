#pragma once
/// Opens the backup repository that a configuration names.

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>

#include "persistence/backup/repository/store.hpp"
#include "server/config/backup_config.hpp"

namespace troupe::backup_service {

/// `scratch`: where files are prepared; empty for the default. `cancelled` is polled while a command runs.
/// Throws std::invalid_argument unless the configuration has either `to` or all four commands.
backup::store open_repository(const backup_config&, const std::filesystem::path& scratch,
                              std::function<bool()> cancelled);

/// The same repository as plain files.
std::unique_ptr<backup::target> open_repository_files(const backup_config&, const std::filesystem::path& scratch,
                                                      std::function<bool()> cancelled);

/// backup::archive_state::location of this configuration.
std::uint32_t location_of(const backup_config&);

}  // namespace troupe::backup_service
