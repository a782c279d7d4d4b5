#include "tools/commands/common/wait_notice.hpp"

#include <signal.h>

#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <set>

#include "tools/commands/commands.hpp"
#include "tools/commands/common/progress_bar.hpp"

namespace troupe::tools {

namespace {

constexpr std::chrono::seconds silent_wait{5};

void print_unless_stopped(const std::stop_token& stop, const std::string& text) {
  static std::mutex mutex;
  static std::set<std::string> printed;
  // Signals have to interrupt the thread that waits.
  sigset_t all;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
  std::condition_variable_any stopped;
  std::unique_lock lock(mutex);
  if (stopped.wait_for(lock, stop, silent_wait, [&] { return stop.stop_requested(); })) return;
  if (!printed.insert(text).second) return;
  erase_progress_line();
  // std::cerr would flush std::cout from this thread.
  std::fputs(complaint(text).c_str(), stderr);
}

}  // namespace

wait_notice::wait_notice(const std::string& what) : timer_(print_unless_stopped, "still waiting for " + what) {}

}  // namespace troupe::tools
