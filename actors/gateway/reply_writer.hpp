#pragma once
/// Output: puts delivered replies and events into the connections' buffers, and flushes those to the sockets. Each
/// function that takes a connection may destroy it.
///
/// One turn of the I/O thread flushes only some hundred connections. The others wait in a queue, of which each turn serves
/// a part. All output of a connection passes through its one buffer, so postponing a flush changes no order that a client sees.

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "actors/gateway/connection_manager.hpp"
#include "actors/gateway/request_reader.hpp"
#include "actors/gateway/request_tracker.hpp"

namespace troupe::gateway {

class reply_writer {
 public:
  using items = std::vector<delivery_batch::item>;
  using bodies = std::vector<flow::shared_body>;

  reply_writer(port_context& port, flow_control& flow, connection_manager& connections, request_reader& reader)
      : port_(port), flow_(flow), connections_(connections), reader_(reader), tracker_(port, flow) {}

  /// Call it from the message's handler: the message's sender gets the msg::drained of paced items.
  void deliver(const std::string& bytes, const items&, const bodies&);
  void on_writable(connection& conn) { flush_or_postpone(conn); }
  /// Call it once, at the end of each turn.
  void flush_scheduled();
  bool has_postponed() const { return !postponed_.empty(); }
  void send_keep_alive(conn_id);

 private:
  void deliver_to_zookeeper_clients(const std::string& bytes, const items&, const bodies&);
  void deliver_to_actor_clients(const std::string& bytes, const items&, const bodies&);
  void write_collected_frames(connection&);
  void close(connection&, delivery_batch::limit exceeded);
  void count_sent(connection&);
  void flush_or_postpone(connection&);
  void flush_postponed();
  void flush(connection&);

  port_context& port_;
  flow_control& flow_;
  connection_manager& connections_;
  request_reader& reader_;
  request_tracker tracker_;
  std::uint64_t flush_work_in_turn_ = 0;
  std::deque<conn_id> postponed_;  ///< Each connection is in it at most once.
  // These are members only to keep their capacity.
  std::vector<conn_id> flushing_;
  std::vector<conn_id> collecting_;  ///< actor clients whose translators hold items of the current delivery
};

}  // namespace troupe::gateway
