#pragma once
/// How a command reports errors and warnings.

#include <stdexcept>
#include <string>

namespace troupe::tools {

/// An invalid request: exit code 2. what() may have several lines.
class usage_error : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// Prints "troupe: LINE" on stderr for each line of `what`.
void complain(const std::string& what);
std::string complaint(const std::string& what);  ///< the text that `complain` prints

}  // namespace troupe::tools
