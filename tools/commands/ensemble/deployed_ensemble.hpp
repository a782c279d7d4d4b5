#pragma once
/// What `troupe status` does differently for an ensemble that `troupe deploy` manages.

#include <filesystem>
#include <string>
#include <vector>

#include "cluster/status/ensemble_status.hpp"
#include "tools/commands/common/ensemble_options.hpp"

namespace troupe::tools {

/// If --dir is a directory of `troupe init`, replaces that option by the nodes' addresses and the administrator's certificate, and
/// returns the directory. Otherwise it returns an empty path. Throws usage_error.
std::filesystem::path use_directory_of_init(ensemble_options&);

/// The hosts of such a directory if its client ports would not give the status, because they lack the word `diag`, or because the directory
/// has no certificate for them. That is so after the adoption of a migrated ensemble. Otherwise empty. Throws usage_error.
std::vector<std::string> machines_to_ask(const ensemble_options&);

/// Runs `sudo troupe status` with these options on the first machine whose node runs, and returns its exit code.
int print_status_of_machines(const std::vector<std::string>& hosts, const std::string& options);

/// `troupe deploy` refuses edits on a machine, so this note redirects all remedies. Empty if there is no remedy, or if that command cannot
/// manage these nodes. `directory`: the result of `use_directory_of_init`.
std::string deployment_note(const status::ensemble_status&, const std::filesystem::path& directory);

}  // namespace troupe::tools
