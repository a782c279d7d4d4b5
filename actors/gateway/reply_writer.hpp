#pragma once
/// Output: puts delivered replies and events into the connections' buffers, and flushes those to the sockets. Each
/// function that takes a connection may destroy it.

#include <string>
#include <vector>

#include "actors/gateway/connection_manager.hpp"
#include "actors/gateway/keep_alives.hpp"
#include "actors/gateway/output_backlogs.hpp"
#include "actors/gateway/request_reader.hpp"
#include "actors/gateway/request_tracker.hpp"

namespace troupe::gateway {

class reply_writer {
 public:
  using items = std::vector<delivery_batch::item>;

  reply_writer(port_context& port, flow_control& flow, connection_manager& connections, request_reader& reader)
      : port_(port), flow_(flow), connections_(connections), reader_(reader), tracker_(port, flow) {}

  /// Call it from the message's handler: the message's sender gets the msg::drained of paced items.
  void deliver(const std::string& bytes, const items&);
  void flush(connection&);
  void flush_scheduled();
  /// At each tick. Output can pass its limit without a reply on this thread: the limit shrinks, or another thread adds.
  void close_stalled_readers();
  void on_throttled(conn_id);
  /// At each tick.
  void send_keep_alives();

 private:
  void deliver_to_zookeeper_clients(const std::string& bytes, const items&);
  void deliver_to_actor_clients(const std::string& bytes, const items&);
  void write_collected_frames(connection&);
  void on_output_added(connection&, std::size_t bytes);
  void close(connection&, delivery_batch::limit exceeded);
  void enforce_output_limits(conn_id grown);
  void close_for_total_output(connection&);
  void count_sent(connection&);

  port_context& port_;
  flow_control& flow_;
  connection_manager& connections_;
  request_reader& reader_;
  request_tracker tracker_;
  keep_alives keep_alives_;
  output_backlogs backlogs_{flow_.negligible_output()};
  // These are members only to keep their capacity.
  std::vector<conn_id> flushing_;
  std::vector<conn_id> collecting_;  ///< actor clients whose translators hold items of the current delivery
};

}  // namespace troupe::gateway
