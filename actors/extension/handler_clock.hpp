#pragma once
/// The time for which a handler is responsible: its thread's CPU time, and the time for which that thread sleeps. A paused process or a
/// busy machine adds to neither.

#include <sys/types.h>

#include <chrono>

namespace troupe::actors {

class handler_clock {
 public:
  /// For the calling thread.
  handler_clock();

  /// Another thread calls this when it first sees a handler run.
  void restart();
  /// Another thread calls this after each wait. `interval` is the wait that it asked for, because the real one includes pauses.
  std::chrono::nanoseconds sample(std::chrono::nanoseconds interval);
  bool is_asleep() const;
  pid_t thread() const { return thread_; }

 private:
  std::chrono::nanoseconds cpu_time() const;

  pid_t thread_;
  clockid_t cpu_clock_{};
  std::chrono::nanoseconds last_cpu_time_{};
  std::chrono::nanoseconds used_{};
};

}  // namespace troupe::actors
