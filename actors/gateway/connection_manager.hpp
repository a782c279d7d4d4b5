#pragma once
/// The life of a gateway's connections: admission, hand-over to another thread, timeouts, and the ways to close.
///
/// `drop`, `refuse` and a successful `hand_over` destroy the connection. A caller that continues looks it up again by id.

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "actors/gateway/connection.hpp"
#include "actors/gateway/connection_limits.hpp"
#include "actors/gateway/connection_table.hpp"
#include "actors/gateway/gateway_group.hpp"
#include "actors/gateway/request_batcher.hpp"

namespace troupe::gateway {

class connection_manager {
 public:
  /// `owner` gets the socket events of all connections.
  connection_manager(port_context&, connection_owner& owner, gateway_group&, flow_control&, request_batcher&);

  connection* find(conn_id id) const { return table_.find(id); }
  const connection_table& table() const { return table_; }

  // ---- Admission
  /// Null if the connection is refused.
  connection* admit(unique_fd, io::peer_name, std::string certificate = {});
  /// For a connection that was admitted only for a four-letter word, and wants a session. False if it was dropped.
  bool admit_fully(connection&);
  /// True if another gateway serves the connection from now on, beginning with `received`.
  bool hand_over(connection&, std::string_view received);
  void on_departed(const departed&);

  // ---- While open
  /// Makes epoll report what the connection's state calls for.
  void update_events(connection&);
  /// Also starts the timeout of that phase.
  void enter_phase(connection&, connection::phase);
  void schedule_flush(connection& conn) {
    if (conn.dirty) return;
    conn.dirty = true;
    to_flush_.push_back(conn.id);
  }
  /// Exchanges the connections that are to be flushed for the caller's empty list.
  void take_scheduled_flushes(std::vector<conn_id>& empty) { empty.swap(to_flush_); }

  // ---- Closing
  void close_after_flush(connection&);
  void linger(connection&);
  void drop(connection&);
  /// Drops the connection for a limit or a bad frame.
  void refuse(connection&, const std::string& reason);
  /// The same on the actor port, where a client that speaks the protocol gets the reason first.
  void refuse_with_reply(connection&, const std::string& reason);
  /// For a client of the actor protocol at the ZooKeeper port.
  void refuse_wrong_port(connection&);
  /// Counts and logs why the caller is about to close the connection.
  void record_refusal(connection&, const std::string& reason);
  void close_all();

  void expire(std::int64_t now_ms);
  void release_idle_buffers();

 private:
  struct deadline {
    std::int64_t due_ms;
    conn_id conn;
    connection::phase state;  ///< the connection is closed at `due_ms` if it is still in this phase
  };
  /// All deadlines of a queue have the same timeout, so the queue is sorted.
  struct deadline_queue {
    std::int64_t timeout_ms;
    std::deque<deadline> entries{};
  };

  void expire(deadline_queue&, std::int64_t now_ms);
  void record_rejection(const io::peer_name&, const std::string& reason);
  void detach_from_session(connection&);
  unique_fd release(connection&);

  port_context& port_;
  connection_owner& owner_;
  gateway_group& group_;
  flow_control& flow_;
  request_batcher& batcher_;
  connection_table table_;
  connection_limits limits_;
  std::vector<conn_id> to_flush_;
  deadline_queue handshakes_;
  deadline_queue closings_;
  deadline_queue lingerings_;
};

}  // namespace troupe::gateway
