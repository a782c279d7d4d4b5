#pragma once
/// Reads the two files in which `troupe apply` records the deployments of a node, beside its node.conf:
///
///   .history       the entries, one on each line (tools/deployment/history.hpp)
///   .withdrawal    the lines "ended ENTRY" and "undone ENTRY", for those fields of doors::deployed_history

#include <filesystem>
#include <string>

#include "cluster/doors/withdrawal.hpp"
#include "server/config/configuration.hpp"

namespace troupe {

inline constexpr auto history_file_name = ".history";
inline constexpr auto withdrawal_file_name = ".withdrawal";

/// Empty if the folder has no history.
doors::deployed_history read_deployed_history(const std::filesystem::path& folder);

/// Empty unless the configuration is the node.conf of such a folder. A drill does not follow the deployments of its original.
doors::deployed_history deployed_history_of(const node_config&);

/// The content of the file .withdrawal.
std::string withdrawal_file_text(const doors::deployed_history&);

}  // namespace troupe
