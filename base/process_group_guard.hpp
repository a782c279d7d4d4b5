#pragma once
/// Makes the kernel kill a process group when this process ends, even by SIGKILL.
///
/// The guard holds both ends of a pipe. Each end is set up so that the closing of the other one sends SIGKILL to the group, and the
/// kernel closes both before anybody can see that this process has ended. PR_SET_PDEATHSIG would reach only one process, and would fire
/// when the thread that started it ends.

#include <sys/types.h>

#include <array>

#include "base/unique_fd.hpp"

namespace troupe {

/// The destructor kills the group too, unless it was released.
class process_group_guard {
 public:
  /// Throws std::system_error. Construct the guard before the group starts, so that this failure leaves no process behind.
  process_group_guard();

  /// `leader`: a child that leads its own process group and has not been reaped.
  void attach(pid_t leader);
  /// The group may outlive this process from now on.
  void release();

 private:
  std::array<unique_fd, 2> ends_;
};

}  // namespace troupe
