#include "tools/commands/backup/command_environment.hpp"

#include "server/backup/backup_repository.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

bool command_environment::has_repository() const { return place_.is_named(); }

backup::store& command_environment::repository() {
  if (store_ == nullptr) store_ = &opened_.emplace(open_store(place_));
  return *store_;
}

std::uint32_t command_environment::repository_location() const { return backup_service::location_of(place_.config); }

void command_environment::warn(const std::string& text) {
  erase_progress_line();
  complain(text);
}

}  // namespace troupe::tools
