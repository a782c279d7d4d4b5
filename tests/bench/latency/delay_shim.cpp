/// For LD_PRELOAD: delays each sync by 0.8 to 1.2 times the injected latency, and sends peer connections through delay_relay.

#include <arpa/inet.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <mutex>
#include <random>
#include <thread>

#include "injected_latency.hpp"

namespace {

using steady = std::chrono::steady_clock;

/// When a sync ends on a disk that serves one at a time, in the order of arrival.
steady::time_point end_on_serial_disk(steady::duration takes) {
  static std::mutex mutex;
  static steady::time_point busy_until;
  const std::lock_guard lock(mutex);
  busy_until = std::max(busy_until, steady::now()) + takes;
  return busy_until;
}

int slow_sync(long call, int fd) {
  const auto mean_us = static_cast<unsigned>(latency().sync_us);
  thread_local std::minstd_rand random(static_cast<unsigned>(gettid()));
  [[maybe_unused]] thread_local const int precise_sleep = prctl(PR_SET_TIMERSLACK, 1000);
  const std::chrono::microseconds takes(std::uniform_int_distribution(mean_us * 8 / 10, mean_us * 12 / 10)(random));
  std::this_thread::sleep_until(latency().is_serial != 0 ? end_on_serial_disk(takes) : steady::now() + takes);
  return static_cast<int>(syscall(call, fd));
}

}  // namespace

extern "C" int fsync(int fd) { return slow_sync(SYS_fsync, fd); }
extern "C" int fdatasync(int fd) { return slow_sync(SYS_fdatasync, fd); }

extern "C" int connect(int fd, const sockaddr* address, socklen_t size) {
  if (address->sa_family != AF_INET) return static_cast<int>(syscall(SYS_connect, fd, address, size));
  sockaddr_in target = *reinterpret_cast<const sockaddr_in*>(address);
  const int port = ntohs(target.sin_port);
  if (port >= latency().first_peer_port && port < latency().first_peer_port + latency().peer_ports)
    target.sin_port = htons(static_cast<std::uint16_t>(port + latency().peer_ports));
  return static_cast<int>(syscall(SYS_connect, fd, &target, sizeof target));
}
