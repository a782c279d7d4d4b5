#pragma once
/// Where backups are, as the command line or a node's configuration says it.

#include <CLI/CLI.hpp>
#include <filesystem>
#include <optional>
#include <string>

#include "actors/config/configuration.hpp"
#include "persistence/backup/restoring.hpp"
#include "tools/commands/progress_bar.hpp"

namespace troupe::tools {

struct backup_place {
  std::filesystem::path config_file;  ///< of a node: everything below stands there
  std::optional<node_config> node;    ///< what it says, if there is one
  backup_config config;
};

/// Adds --config-file, `directory_option` (--to or --from), --put, --get, --list, --remove and --key-file.
void add_place_options(CLI::App&, backup_place&, const char* directory_option);

/// Reads the configuration file, if one is named. Throws usage_error.
void complete(backup_place&);

/// Ctrl-C cancels the repository's commands. Throws usage_error.
backup::store open_store(const backup_config&);

/// The newest that reaches to the moment, or the one that is named. Throws usage_error.
backup::manifest wanted(const backup::contents&, const std::string& name, const backup::moment&);

}  // namespace troupe::tools
