#pragma once
/// The latency that delay_relay and delay_shim add. deployed_points.py changes it while the servers run.

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

/// The content of the file that LATENCY_FILE names.
struct injected_latency {
  std::atomic<std::int32_t> round_trip_us;
  std::atomic<std::int32_t> sync_us;
  std::atomic<std::int32_t> is_serial;  ///< Not 0: the syncs of one process are served one at a time.
  std::int32_t first_peer_port;
  std::int32_t peer_ports;  ///< The relay listens at as many ports, directly above them.
};

inline const injected_latency& latency() {
  static const auto* const mapped = [] {
    const char* name = std::getenv("LATENCY_FILE");
    const int fd = open(name != nullptr ? name : "", O_RDONLY | O_CLOEXEC);
    const void* memory = mmap(nullptr, sizeof(injected_latency), PROT_READ, MAP_SHARED, fd, 0);
    if (memory == MAP_FAILED) {
      std::fputs("cannot map the file that LATENCY_FILE names; run `./dev bench deployed`\n", stderr);
      std::_Exit(2);
    }
    close(fd);
    return static_cast<const injected_latency*>(memory);
  }();
  return *mapped;
}
