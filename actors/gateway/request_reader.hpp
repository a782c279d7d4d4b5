#pragma once
/// Input: reads sockets, cuts the bytes into requests for the batch, and pauses and resumes connections as flow control
/// and the turn scheduler decide. Each function that takes a connection may destroy it, or another one.

#include <cstddef>
#include <deque>
#include <memory>
#include <string_view>
#include <vector>

#include "actors/gateway/admin_handler.hpp"
#include "actors/gateway/connection_manager.hpp"
#include "actors/gateway/large_frame_turns.hpp"

namespace troupe::gateway {

class request_reader {
 public:
  request_reader(port_context&, flow_control&, request_batcher&, connection_manager&, admin_handler&);

  void receive(connection&);
  /// For bytes that have no buffered input before them.
  void consume(connection&, std::string_view bytes);
  /// Continues with the buffered input and the socket, unless a limit still applies.
  void resume(connection&);

  /// Whether a limit over all connections has paused a connection.
  bool has_waiting() const { return !waiting_.empty() || !waiting_for_reserve_.empty(); }
  void resume_waiting();
  /// Once a turn of the loop.
  void resume_large_frames();
  /// Whether a connection has requests left for a later turn of the loop.
  bool has_queued() const { return turns_.has_queued(); }
  /// Once a turn.
  void serve_queued();
  void set_throttled(conn_id, bool throttled);
  void keep_paused_sessions_alive();

 private:
  // These add the complete frames to the batch, and return how many bytes they consumed.
  std::size_t read_frames(connection&, std::string_view bytes);
  std::size_t read_zookeeper_frames(connection&, std::string_view bytes);
  std::size_t read_actor_frames(connection&, std::string_view bytes);

  void announce(const connection&);
  void count_received(connection&, std::size_t requests, std::int64_t cost, zk::op last);
  void refuse_frame(connection&, std::size_t frame_size);
  void pause(connection&);
  void wait_for_room(connection&);
  void resume_waiting(std::deque<conn_id>& queue);
  bool yields(connection&);
  bool waits_with_large_frame(connection&, std::size_t frame_size);
  void pace_large_frame(connection&, bool has_consumed);
  void wait_for_frame_limit(connection&);
  std::size_t read_size(const connection&) const;
  void enforce_input_limit();

  port_context& port_;
  flow_control& flow_;
  request_batcher& batcher_;
  connection_manager& connections_;
  admin_handler& admin_;
  std::unique_ptr<char[]> scratch_;          ///< one receive buffer for all, so that an idle connection needs none
  std::deque<conn_id> waiting_;              ///< paused by a limit over all connections, oldest first
  std::deque<conn_id> waiting_for_reserve_;  ///< the same, with few requests
  turn_scheduler turns_;
  large_frame_turns large_frames_;
  std::vector<conn_id> waiting_for_frame_limit_;
  std::vector<conn_id> unheard_;  ///< paused, so that their pings may be unread
};

}  // namespace troupe::gateway
