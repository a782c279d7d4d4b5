#pragma once
/// What all parts of one gateway use. The gateway actor owns it, and the parts run only on that actor's thread.

#include <cstddef>
#include <cstdint>

#include "actors/admin/node_stats.hpp"
#include "actors/gateway/options.hpp"
#include "actors/inboxes.hpp"
#include "actors/io/io_thread.hpp"
#include "actors/io/rate_limit.hpp"

namespace troupe::gateway {

struct port_context {
  io::io_thread& loop;
  options opts;  ///< changes only when the configuration is reloaded
  node_stats& stats;
  client_numbers& counters;  ///< this thread's part of `stats`
  const std::size_t thread;
  gateway_inbox self{};  ///< keeps the actor alive while the loop points at it
  notifier_inbox notifier{};
  io::rate_limit refusal_log{};

  /// Clients must not be able to fill the server log.
  bool may_log_refusal() { return refusal_log.is_due(loop.now_ms()); }
};

}  // namespace troupe::gateway
