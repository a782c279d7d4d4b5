#pragma once
/// The files that a node's settings name in /etc/troupe, such as jaas.conf. A machine gets DIR/machines/HOST/NAME, or else DIR/NAME.
/// If the directory has neither, the machine keeps the file that it has. Any further file in nodes/HOST is deployed as it is, because
/// a script or a plug-in may read a file that no setting names.

#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "tools/deployment/directory/init_plan.hpp"

namespace troupe::tools::deployment {

/// Whether the directory has, or may have, a file or folder of its own with this name, such as a private key or `.git`.
/// A node's file with such a name cannot lie at the top of the directory.
bool is_reserved_name(const std::filesystem::path& name);

/// The files below /etc/troupe that a node with this configuration reads, relative to that folder.
std::set<std::string> files_named_by(const node_config&);

/// Those, the keytabs that its JAAS files name, and the files in the commands of its backup repository.
/// `content`: of a file, by its relative name; empty if it is missing.
std::set<std::string> files_read_by(const node_config&, const std::function<std::string(const std::string&)>& content);

/// Where the directory has the named files of this machine, relative to it, by name. The files that it creates itself are left out.
std::map<std::string, std::filesystem::path> sources_for(const std::filesystem::path& directory, const init_plan&,
                                                         const machine&);

/// Those of all machines.
std::set<std::string> named_sources(const std::filesystem::path& directory, const init_plan&);

}  // namespace troupe::tools::deployment
