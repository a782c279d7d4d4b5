#pragma once
/// What this process uses, as the kernel reports it.

#include <cstdint>

namespace troupe::admin {

double process_cpu_seconds();

struct memory_usage {
  std::uint64_t virtual_bytes = 0;
  std::uint64_t resident_bytes = 0;
};

/// Zeros if /proc is not mounted.
memory_usage process_memory();

}  // namespace troupe::admin
