#pragma once
/// Whether this process can use the backup repository that a configuration names.

#include <string>
#include <vector>

#include "server/config/backup_config.hpp"

namespace troupe::actors {

/// One line for each error. It reads the encryption key, lists a directory or a bucket, and tests that a directory is writable. It
/// does not run the commands of a repository, because many of them fail for as long as the repository is empty.
std::vector<std::string> unusable_repository(const backup_config&);

}  // namespace troupe::actors
