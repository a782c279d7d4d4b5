#pragma once
/// Counts work, so that a long task can stop in time. The same input gives the same count on every machine.
///
/// One unit is about 100 ns. The operations that loops are made of count themselves, so a new loop is counted even if
/// its author does not think of it. Each thread has its own count.
///
/// An item may still take far longer than it counts. So on the I/O threads of a node, a step also ends when its time is over.
/// Other threads, such as the simulator's, never read the clock.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>

namespace troupe {

namespace work_detail {
inline thread_local std::uint64_t done = 0;
inline thread_local bool limits_time = false;
}  // namespace work_detail

inline constexpr std::chrono::milliseconds max_step_time{5};
/// A step reads the clock once per this many units. So it takes at least one item, and cheap items share one reading.
inline constexpr std::uint64_t work_between_clock_readings = 32;

/// Applies to the steps that the calling thread begins from now on.
inline void limit_time_of_steps(bool is_limited) { work_detail::limits_time = is_limited; }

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
    next_check_ = end_;
    if (!work_detail::limits_time) return;
    next_check_ = std::min(end_, work_done() + work_between_clock_readings);
    deadline_ = clock::now() + max_step_time;
  }
  /// The answer changes only after work has been counted, and a spent budget stays spent.
  bool is_spent() const { return work_done() >= next_check_ && is_over(); }
  std::uint64_t units() const { return units_; }

 private:
  using clock = std::chrono::steady_clock;

  bool is_over() const {
    if (work_done() >= end_ || clock::now() >= deadline_) return true;
    next_check_ = std::min(end_, work_done() + work_between_clock_readings);
    return false;
  }

  std::uint64_t units_ = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t end_ = std::numeric_limits<std::uint64_t>::max();
  mutable std::uint64_t next_check_ = end_;  ///< at most `end_`
  clock::time_point deadline_;               ///< used only while `next_check_` is before `end_`
};

}  // namespace troupe
