#include "tools/commands/commands.hpp"

#include <iostream>
#include <sstream>

#include "base/printable.hpp"
#include "persistence/backup/operations/new_timeline.hpp"

namespace troupe::tools {

int exit_code_of(const std::exception& error) {
  if (dynamic_cast<const usage_error*>(&error) != nullptr) return 2;
  return dynamic_cast<const backup::invalid_request*>(&error) != nullptr ? 2 : 1;
}

std::string complaint(const std::string& what) {
  std::istringstream lines(what);
  std::string text;
  for (std::string line; std::getline(lines, line);) text += "troupe: " + printable_lines(line) + "\n";
  return text;
}

void complain(const std::string& what) { std::cerr << complaint(what) << std::flush; }

}  // namespace troupe::tools
