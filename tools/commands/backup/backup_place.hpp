#pragma once
/// The backup repository, as the command line or a node's configuration names it. Every command takes the same options.

#include <CLI/CLI.hpp>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "persistence/backup/repository/restoring.hpp"
#include "server/config/configuration.hpp"
#include "tools/commands/common/ensemble_options.hpp"
#include "tools/commands/common/progress_bar.hpp"

namespace troupe::tools {

struct backup_place {
  node_source source;
  std::optional<node_config> node;  ///< what that file says
  backup_config config;
  bool allow_unencrypted = false;
  std::string how_to_skip;  ///< the advice if the repository does not answer; empty: the command needs it

  bool is_named() const { return !source.empty() || config.on(); }
  std::filesystem::path configured_data() const { return node ? node->data_dir : std::filesystem::path(); }
};

/// Adds --repository, the four commands, and the options of add_access_options.
void add_repository_options(CLI::App&, backup_place&);
/// Also adds --config-file.
void add_place_options(CLI::App&, backup_place&);
/// The same for a command that also names an ensemble. It calls ensemble_options::add_to.
void add_place_options(CLI::App&, backup_place&, ensemble_options&);
/// Adds --key-file and the options of S3. They override a configuration file.
void add_access_options(CLI::App&, backup_place&);

/// Reads the configuration file, if one is named. Throws usage_error.
void complete(backup_place&);
/// Without --repository, the repository is that of the named ensemble. Beside --server, a configuration file names only the repository,
/// which may be that of another ensemble, so this removes the file from the ensemble's options.
void complete(backup_place&, ensemble_options&);

/// Ctrl-C cancels the repository's commands. Throws usage_error.
backup::store open_store(const backup_place&);

/// Prints target::retention_warning, if there is one.
void warn_of_retention(const backup_place&);

/// "0x100000005 (2026-01-31T23:59:59.123Z)"; without the time if it is 0.
std::string moment_text(zxid_t, std::int64_t time_ms);

}  // namespace troupe::tools
