#pragma once
/// The files that a node's settings name in /etc/troupe, such as jaas.conf. A machine gets DIR/machines/HOST/NAME, or else DIR/NAME.
/// If the directory has neither, the machine keeps the file that it has, or gets the one that the operator has put into nodes/HOST.

#include <filesystem>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "tools/commands/setup/init_plan.hpp"

namespace troupe::tools::setup {

/// The files below /etc/troupe that a node with this configuration reads, relative to that folder.
std::set<std::string> files_named_by(const node_config&);

/// Those, and the keytabs that its JAAS files name. `content`: of a file, by its relative name; empty if it is missing.
std::set<std::string> files_read_by(const node_config&, const std::function<std::string(const std::string&)>& content);

/// Writes the named files into each nodes/HOST.
void copy_named_files(const std::filesystem::path& directory, const init_plan&);

/// The machines' own settings, and the named files that the directory has. The paths are relative to it.
std::vector<std::string> further_state_files(const std::filesystem::path& directory, const init_plan&);

}  // namespace troupe::tools::setup
