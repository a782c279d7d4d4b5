#pragma once
/// What all parts of one gateway use. The gateway actor owns it, and the parts run only on that actor's thread.

#include <cstddef>
#include <cstdint>

#include "actors/admin/node_stats.hpp"
#include "actors/gateway/options.hpp"
#include "actors/io/io_thread.hpp"
#include "actors/io/pinned_actor.hpp"

namespace troupe::gateway {

/// Lets something happen at most once a second.
class once_a_second {
 public:
  bool is_due(std::int64_t now_ms) {
    if (now_ms < next_ms_) return false;
    next_ms_ = now_ms + 1'000;
    return true;
  }

 private:
  std::int64_t next_ms_ = 0;
};

struct port_context {
  io::pinned_actor& self;  ///< the sender of all messages
  io::io_thread& loop;
  options opts;  ///< changes only when the configuration is reloaded
  node_stats& stats;
  client_numbers& counters;  ///< this thread's part of `stats`
  const std::size_t thread;
  once_a_second refusal_log{};

  /// Clients must not be able to fill the server log.
  bool may_log_refusal() { return refusal_log.is_due(loop.now_ms()); }
};

}  // namespace troupe::gateway
