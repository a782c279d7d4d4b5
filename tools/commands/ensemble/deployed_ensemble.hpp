#pragma once
/// What `troupe status` does differently for an ensemble that `troupe deploy` manages.

#include <filesystem>
#include <string>

#include "cluster/status/ensemble_status.hpp"
#include "tools/commands/common/ensemble_options.hpp"

namespace troupe::tools {

/// If --dir is a directory of `troupe init`, replaces that option by the nodes' addresses and the administrator's certificate, and
/// returns the directory. Otherwise it returns an empty path. Throws usage_error.
std::filesystem::path use_directory_of_init(ensemble_options&);

/// `troupe deploy` refuses edits on a machine, so this note redirects all remedies. Empty if there is no remedy, or if that command cannot
/// manage these nodes. `directory`: the result of `use_directory_of_init`.
std::string deployment_note(const status::ensemble_status&, const std::filesystem::path& directory);

}  // namespace troupe::tools
