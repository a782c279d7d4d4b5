#pragma once
/// Which directories `troupe restore` writes and reads on this machine, and who owns them.

#include "tools/commands/backup/backup_place.hpp"

namespace troupe::tools {

/// For the dataDir of a zoo.cfg, its folder `troupe`. Otherwise the directory itself.
std::filesystem::path node_directory_for(const std::filesystem::path& into, const backup_place&);

/// The directories, and the data that earlier commands have set aside in them.
std::vector<std::filesystem::path> with_earlier_data(const std::vector<std::filesystem::path>& directories);

/// For a directory that root has filled for the first time, and whose parent is root's too. Gives it to the user that the node
/// most likely runs as, and prints who that is.
void give_to_service_user(const std::filesystem::path& directory, const backup_place&);

}  // namespace troupe::tools
