#include "base/process_group_guard.hpp"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace troupe {

process_group_guard::process_group_guard() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw std::system_error(errno, std::generic_category(), "pipe");
  ends_ = {unique_fd(ends[0]), unique_fd(ends[1])};
}

/// A sandbox may lack signal-driven I/O. The group then runs unguarded, which is better than not running it.
void process_group_guard::attach(pid_t leader) {
  for (const auto& end : ends_)
    if (::fcntl(end.get(), F_SETOWN, -leader) == 0 && ::fcntl(end.get(), F_SETSIG, SIGKILL) == 0)
      ::fcntl(end.get(), F_SETFL, O_ASYNC);
}

void process_group_guard::release() {
  for (const auto& end : ends_) ::fcntl(end.get(), F_SETFL, 0);
}

}  // namespace troupe
