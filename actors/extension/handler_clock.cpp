#include "actors/extension/handler_clock.hpp"

#include <pthread.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>

namespace troupe::actors {

handler_clock::handler_clock() : thread_(::gettid()) { ::pthread_getcpuclockid(::pthread_self(), &cpu_clock_); }

void handler_clock::restart() {
  last_cpu_time_ = cpu_time();
  used_ = {};
}

std::chrono::nanoseconds handler_clock::sample(std::chrono::nanoseconds interval) {
  const auto computed = cpu_time() - last_cpu_time_;
  last_cpu_time_ += computed;
  used_ += is_asleep() ? std::max(interval, computed) : computed;
  return used_;
}

std::chrono::nanoseconds handler_clock::cpu_time() const {
  timespec now{};
  ::clock_gettime(cpu_clock_, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

/// Without /proc, every interval counts.
bool handler_clock::is_asleep() const {
  std::string line;
  std::getline(std::ifstream("/proc/self/task/" + std::to_string(thread_) + "/stat"), line);
  const auto end_of_name = line.rfind(')');
  return end_of_name == std::string::npos || line.compare(end_of_name, 3, ") S") == 0;
}

}  // namespace troupe::actors
