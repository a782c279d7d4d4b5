#pragma once
/// The files that a node's settings name in /etc/troupe, such as jaas.conf. A machine gets DIR/machines/HOST/NAME, or else DIR/NAME.
/// If the directory has neither, the machine keeps the file that it has, or gets the one that the operator has put into nodes/HOST.

#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "tools/commands/setup/init_plan.hpp"

namespace troupe::tools::setup {

/// Whether the directory has, or may have, a file or folder of its own with this name, such as a private key or `.git`.
/// A node's file with such a name cannot lie at the top of the directory.
bool is_reserved_name(const std::filesystem::path& name);

/// The files below /etc/troupe that a node with this configuration reads, relative to that folder.
std::set<std::string> files_named_by(const node_config&);

/// Those, and the keytabs that its JAAS files name. `content`: of a file, by its relative name; empty if it is missing.
std::set<std::string> files_read_by(const node_config&, const std::function<std::string(const std::string&)>& content);

/// The contents of the named files that belong into the machine's folder nodes/HOST, by name.
std::map<std::string, std::string> named_files_of(const std::filesystem::path& directory, const init_plan&,
                                                  const machine&);

/// Where the directory has the files of `named_files_of` for all machines, relative to it.
std::set<std::string> named_sources(const std::filesystem::path& directory, const init_plan&);

}  // namespace troupe::tools::setup
