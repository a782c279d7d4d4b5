#include "tools/commands/commands.hpp"

#include "persistence/backup/operations/new_timeline.hpp"

namespace troupe::tools {

int exit_code_of(const std::exception& error) {
  if (dynamic_cast<const usage_error*>(&error) != nullptr) return 2;
  return dynamic_cast<const backup::invalid_request*>(&error) != nullptr ? 2 : 1;
}

}  // namespace troupe::tools
