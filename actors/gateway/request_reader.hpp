#pragma once
/// Input: reads sockets, cuts the bytes into requests for the batch, and pauses and resumes connections as flow control
/// and the turn scheduler decide. Each function that takes a connection may destroy it.

#include <cstddef>
#include <memory>
#include <string_view>

#include "actors/gateway/admin_handler.hpp"
#include "actors/gateway/connection_manager.hpp"

namespace troupe::gateway {

class request_reader {
 public:
  request_reader(port_context&, flow_control&, request_batcher&, connection_manager&, admin_handler&);

  void receive(connection&);
  /// For bytes that have no buffered input before them.
  void consume(connection&, std::string_view bytes);
  /// Continues with the buffered input and the socket, unless a limit still applies.
  void resume(connection&);

  /// Whether a connection has requests left for a later turn of the loop.
  bool has_queued() const { return turns_.has_queued(); }
  /// Once a turn.
  void serve_queued();
  void on_delayed(const commit::throttle_change&);

 private:
  // These add the complete frames to the batch, and return how many bytes they consumed.
  std::size_t read_frames(connection&, std::string_view bytes);
  std::size_t read_zookeeper_frames(connection&, std::string_view bytes);
  std::size_t read_actor_frames(connection&, std::string_view bytes);

  void announce(const connection&);
  void count_received(connection&, std::size_t requests, std::int64_t cost, zk::op last);
  void refuse_frame(connection&, std::size_t frame_size);
  void pause(connection&);
  bool yields(connection&);
  bool waits_with_large_frame(connection&, std::size_t frame_size);
  void reserve_unfinished_frame(connection&);
  std::size_t read_size(const connection&) const;

  port_context& port_;
  flow_control& flow_;
  request_batcher& batcher_;
  connection_manager& connections_;
  admin_handler& admin_;
  std::unique_ptr<char[]> scratch_;  ///< one receive buffer for all, so that an idle connection needs none
  turn_scheduler turns_;
};

}  // namespace troupe::gateway
