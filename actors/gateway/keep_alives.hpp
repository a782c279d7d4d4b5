#pragma once
/// Decides which of ZooKeeper's clients get a ping reply that they have not asked for. A client leaves a node that is silent
/// for two thirds of the session timeout, but pings only while it sends nothing else, and the pings of a paused
/// connection are not read. So a node that delays replies on purpose must show by itself that it is alive.
///
/// Other delays get no such reply: a client should leave a node that is stuck.

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "actors/gateway/connection_manager.hpp"

namespace troupe::gateway {

class keep_alives {
 public:
  /// The connection's replies wait for a tenant's rate, or behind the events that it is sent first.
  void on_delayed(conn_id id) { sent_ms_.try_emplace(id, 0); }

  /// The caller sends the reply to each connection of the result.
  std::vector<conn_id> take_due(connection_manager& connections, std::int64_t now_ms) {
    std::erase_if(sent_ms_, [&](const auto& entry) {
      const auto* conn = connections.find(entry.first);
      return !conn || (!conn->throttled && conn->held == 0);
    });
    std::vector<conn_id> due;
    for (auto& [id, sent_ms] : sent_ms_) {
      const auto& conn = *connections.find(id);
      if (conn.session == 0) continue;  // The client would take the reply for its ConnectResponse.
      const auto answered_ms = std::max(sent_ms, conn.stats.last_response_ms);
      // An idle client pings by itself. Some do so only while they receive nothing, and would lose their session.
      if (!conn.paused && conn.heard_ms <= answered_ms) continue;
      if (conn.unsent() != 0 || now_ms - answered_ms < conn.timeout_ms / silence_divisor) continue;
      sent_ms = now_ms;
      due.push_back(id);
    }
    return due;
  }

 private:
  static constexpr std::int32_t silence_divisor = 6;  ///< of the session timeout

  std::map<conn_id, std::int64_t> sent_ms_;  ///< monotonic: the last such reply to each delayed connection
};

}  // namespace troupe::gateway
