#pragma once
/// What clients make a port keep that several I/O threads serve. Each gateway tells its own part before its loop waits, and looks at
/// the others' then: so the bounds over all connections hold over all threads, late by a turn of a loop.

#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

#include "actors/io/io_thread.hpp"
#include "base/relaxed.hpp"

namespace troupe::gateway {

/// Of one gateway, or of several together.
struct held_for_clients {
  std::size_t outstanding = 0, outstanding_bytes = 0;  ///< requests without a reply
  std::size_t partial = 0;                             ///< bytes of what is no whole frame yet, or waits
  std::size_t unsent = 0;                              ///< bytes of output
  bool waits = false;                                  ///< a connection is not read because of all others
  std::size_t throttled = 0;                           ///< of `outstanding`: they wait for a tenant's rate

  std::size_t unthrottled() const { return outstanding - throttled; }
};

class port_load {
 public:
  explicit port_load(const std::vector<io::io_thread*>& loops) {
    for (auto* loop : loops) parts_.emplace_back().loop = loop;
  }
  std::size_t threads() const { return parts_.size(); }

  void tell(std::size_t thread, const held_for_clients& now) {
    auto& own = parts_[thread];
    own.outstanding = now.unthrottled();
    own.outstanding_bytes = now.outstanding_bytes;
    own.partial = now.partial;
    own.unsent = now.unsent;
    own.waits = now.waits;
  }

  held_for_clients of_others(std::size_t thread) const {
    held_for_clients sum;
    for (std::size_t i = 0; i < parts_.size(); ++i) {
      if (i == thread) continue;
      const auto& one = parts_[i];
      sum.outstanding += one.outstanding;
      sum.outstanding_bytes += one.outstanding_bytes;
      sum.partial += one.partial;
      sum.unsent += one.unsent;
      sum.waits |= one.waits;
    }
    return sum;
  }

  /// There is room: has the loops turn whose connections wait for it. One that this misses turns with its next tick.
  void wake_waiting(std::size_t thread) {
    for (std::size_t i = 0; i < parts_.size(); ++i)
      if (i != thread && parts_[i].waits && parts_[i].waits.exchange(false)) parts_[i].loop->post([] {});
  }

 private:
  struct alignas(64) part {
    io::io_thread* loop = nullptr;
    relaxed<std::size_t> outstanding, outstanding_bytes, partial, unsent;
    relaxed<bool> waits;
  };
  std::deque<part> parts_;
};

}  // namespace troupe::gateway
