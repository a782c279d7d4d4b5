#pragma once
/// The connections with much output that their sockets have not taken. At the limit on all output, this class chooses
/// the connections to close. It touches no socket.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/gateway/connection_table.hpp"

namespace troupe::gateway {

class output_backlogs {
 public:
  explicit output_backlogs(std::size_t negligible_bytes) : negligible_bytes_(negligible_bytes) {}

  void on_flushed(const connection& conn, bool has_sent, std::int64_t now_ms) {
    if (conn.unsent() <= negligible_bytes_) {
      if (!last_sent_ms_.empty()) last_sent_ms_.erase(conn.id);
    } else if (has_sent || !last_sent_ms_.contains(conn.id)) {
      last_sent_ms_[conn.id] = now_ms;
    }
  }

  void forget_closed(const connection_table& table) {
    std::erase_if(last_sent_ms_, [&](const auto& entry) { return !table.find(entry.first); });
  }

  /// For how long the socket has taken nothing; 0 without a backlog.
  std::int64_t stalled_for_ms(conn_id id, std::int64_t now_ms) const {
    const auto found = last_sent_ms_.find(id);
    return found == last_sent_ms_.end() ? 0 : now_ms - found->second;
  }

  /// Ranks by size times stall. By size alone, a client that is reading one large reply would come first.
  std::vector<conn_id> worst_first(const connection_table& table, std::int64_t now_ms) const {
    std::vector<std::pair<std::uint64_t, conn_id>> ranked;
    for (const auto& [id, sent_ms] : last_sent_ms_) {
      if (const auto* conn = table.find(id))
        ranked.emplace_back(conn->unsent() * (static_cast<std::uint64_t>(now_ms - sent_ms) + 1), id);
    }
    std::sort(ranked.rbegin(), ranked.rend());
    std::vector<conn_id> ids;
    ids.reserve(ranked.size());
    for (const auto& entry : ranked) ids.push_back(entry.second);
    return ids;
  }

 private:
  const std::size_t negligible_bytes_;
  std::unordered_map<conn_id, std::int64_t> last_sent_ms_;
};

}  // namespace troupe::gateway
