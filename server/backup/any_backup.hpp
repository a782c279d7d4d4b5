#pragma once
/// Whether a repository has backups, beside which no empty ensemble may start unasked.

#include <string>

#include "persistence/backup/repository/store.hpp"

namespace troupe::backup_service {

/// The name of any file of a base backup, or empty. It needs no key, because it reads only the listing.
/// Throws persistence::storage_error if the place cannot be read, or is not a repository.
std::string any_backup_file(const backup::store&);

}  // namespace troupe::backup_service
