#pragma once
/// Reads /etc/default/troupe as systemd reads an EnvironmentFile, so that a command and the service find the same values.

#include <string>
#include <string_view>
#include <vector>

namespace troupe {

struct service_variable {
  std::string name;
  std::string value;      ///< without the quotes and backslashes that systemd removes
  std::size_t begin = 0;  ///< the offset of its first line in the text
  std::size_t size = 0;   ///< of its lines, with the last line end
};

/// In the order of the text. Of two variables with one name, the service gets the last.
std::vector<service_variable> service_variables(std::string_view text);

}  // namespace troupe
