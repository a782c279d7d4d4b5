#pragma once
/// Tells the operator what a command waits for, also where no terminal shows a progress line.

#include <string>
#include <thread>

namespace troupe::tools {

/// Prints "still waiting for WHAT" on stderr if this object lives for five seconds. A command prints each text only once.
class wait_notice {
 public:
  /// `what` ends with the option that skips the wait, if there is one.
  explicit wait_notice(const std::string& what);

 private:
  std::jthread timer_;
};

}  // namespace troupe::tools
