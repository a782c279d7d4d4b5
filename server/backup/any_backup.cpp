#include "server/backup/any_backup.hpp"

#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/repository/base_names.hpp"

namespace troupe::backup_service {

std::string any_backup_file(const backup::store& repository) {
  const auto names = repository.complete_file_names();
  if (!backup::is_repository(names)) backup::refuse_non_repository();
  for (const auto& name : names)
    if (backup::is_backup_name(name, ".json") || backup::is_backup_name(name, ".backup")) return name;
  return {};
}

}  // namespace troupe::backup_service
