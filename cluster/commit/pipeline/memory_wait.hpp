#pragma once
/// Holds a read until there is room for its reply: in the connection's reserve, or else in its window and in the pool.
/// Connections wait for the pool in one line.

#include <deque>
#include <string_view>

#include "cluster/commit/reads/read_service.hpp"

namespace troupe::commit {

class memory_wait {
 public:
  memory_wait(connection_table& connections, read_service& reads, flow::reply_ledger& ledger)
      : connections_(connections), reads_(reads), ledger_(ledger) {}

  /// True if the frame must be deferred.
  bool hold(connection& client, std::string_view frame, effects& fx) {
    const bool has_room = ledger_.has_room() && ledger_.has_window(client.replies);
    if ((has_room && client.queue.empty()) || client.phase != connection::state::open) return false;
    if (!ledger_.knows_pool()) return false;
    jute::reader in(frame);
    in.i32();  // xid
    const auto op = static_cast<zk::op>(in.i32());
    const auto body = in.rest();
    // A read behind a write cannot wait any more, so it reserves its reply. Without a size, it waits here for the write.
    const bool is_behind_write = !client.queue.empty();
    if (is_behind_write && reads_.may_run_only_once(client, op, body)) return true;
    if (has_room || !reads_.may_have_large_reply(client, op, body)) return false;
    if (is_behind_write && !ledger_.fits_reserve(client.replies, 0)) return true;
    client.awaited_bytes = reads_.estimate_reply_bytes(client, op, body, flow::pool_sizes{}.reserve_bytes);
    if (ledger_.fits_reserve(client.replies, client.awaited_bytes)) return false;
    if (is_behind_write) return true;  // The size is exact only after the write.
    set_waiting(client, true, fx);
    join_line(client);
    return true;
  }

  void on_sent(connection& client, std::size_t bytes, effects& fx) {
    ledger_.on_sent(client.replies, bytes);
    if (!client.awaits_memory) return;
    if (!ledger_.fits_reserve(client.replies, client.awaited_bytes)) return join_line(client);
    set_waiting(client, false, fx);
    connections_.schedule(client);
  }

  bool is_turn_due() const { return !line_.empty() && ledger_.has_room(); }
  /// Ends the wait of the first connection. Null if that has been closed.
  connection* take_first(effects& fx) {
    auto* client = connections_.find(line_.front());
    line_.pop_front();
    if (!client) return nullptr;
    client->is_in_memory_line = false;
    set_waiting(*client, false, fx);
    return client;
  }

 private:
  static void set_waiting(connection& client, bool waits, effects& fx) {
    if (std::exchange(client.awaits_memory, waits) != waits) fx.throttled.push_back({client.id, waits, true});
  }
  void join_line(connection& client) {
    if (ledger_.has_window(client.replies) && !std::exchange(client.is_in_memory_line, true))
      line_.push_back(client.id);
  }

  connection_table& connections_;
  read_service& reads_;
  flow::reply_ledger& ledger_;
  std::deque<conn_id> line_;
};

}  // namespace troupe::commit
