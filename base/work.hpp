#pragma once
/// Counts work, so that a long task can stop in time without reading a clock. The same input gives the same count on
/// every machine.
///
/// One unit is about 100 ns. The operations that loops are made of count themselves, so a new loop is counted even if
/// its author does not think of it. Each thread has its own count.

#include <cstddef>
#include <cstdint>
#include <limits>

namespace troupe {

namespace work_detail {
inline thread_local std::uint64_t done = 0;
}

inline void count_work(std::uint64_t units) { work_detail::done += units; }
/// The units that it takes to copy so many bytes into a buffer, and from there to a socket.
constexpr std::uint64_t work_of_bytes(std::size_t bytes) { return bytes / 128; }
/// Of the calling thread, since it started.
inline std::uint64_t work_done() { return work_detail::done; }

/// How much one step may do. A loop asks before each item, so a step exceeds its budget by its last item.
/// The budget is unlimited until the first step begins.
class work_budget {
 public:
  /// `units` is at least 1, so that every step makes progress.
  void begin_step(std::uint64_t units) {
    units_ = units;
    end_ = work_done() + units;
  }
  bool is_spent() const { return work_done() >= end_; }
  std::uint64_t units() const { return units_; }

 private:
  std::uint64_t units_ = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t end_ = std::numeric_limits<std::uint64_t>::max();
};

}  // namespace troupe
