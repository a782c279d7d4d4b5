#include "tools/common/complaint.hpp"

#include <iostream>
#include <sstream>

#include "base/printable.hpp"

namespace troupe::tools {

std::string complaint(const std::string& what) {
  std::istringstream lines(what);
  std::string text;
  for (std::string line; std::getline(lines, line);) text += "troupe: " + printable_lines(line) + "\n";
  return text;
}

void complain(const std::string& what) { std::cerr << complaint(what) << std::flush; }

}  // namespace troupe::tools
