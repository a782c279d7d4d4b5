#pragma once
/// The connections between clients and nodes, as actors/gateway makes them: bytes in order in each direction, an end that
/// either side learns in its own time. Each node runs the gateway's flow control on them.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "actors/messages.hpp"
#include "cluster/flow/flow_control.hpp"
#include "simulator/world.hpp"

namespace troupe::sim {

flow::pool_sizes pool_sizes_of(const options&);

class ports final : private flow::transport {
 public:
  struct node_side {
    std::function<bool(node_id)> up;
    std::function<void(node_id, std::shared_ptr<request_batch>)> requests;
    std::function<void(node_id, session_id)> heard;  ///< among them was a frame of this session
    std::function<void(node_id)> answers;            ///< a request
    /// Runs it now, or when the node goes on.
    std::function<void(node_id, std::function<void()>)> when_awake;
    std::function<void(node_id, conn_id)> drained;
    std::function<void(node_id, msg::memory_used)> uses_memory;
  };
  struct client_side {
    std::function<void(conn_id)> connected;  ///< the TCP connection stands
    std::function<void(conn_id, std::string_view frame)> frame;
    std::function<void(conn_id)> ended;
    std::function<void()> kept_alive;  ///< a ping reply that it has not asked for; may be empty
  };
  ports(world&, node_side);

  // ---- of clients
  /// Never fails at once; `ended` tells. `port`: actor_port_bit, or 0 for ZooKeeper's.
  conn_id connect(node_id, const client_side*, conn_id port = 0);
  void send(conn_id, std::string frame);  ///< without its length
  void close(conn_id);                    ///< the client hears nothing of it any more
  /// What it sends from now on tells that this session lives. 0: nothing does.
  void belongs_to(conn_id, session_id);

  // ---- of nodes
  void deliver(node_id, const delivery_batch&);
  void on_delayed(const commit::throttle_change&);
  void on_pool(node_id, const msg::free_memory&);
  void node_ended(node_id);

  // ---- faults; false: it was so already, or there was nothing to hit
  bool hold_one(random_stream&);  ///< a connection that carries nothing in either direction, until `release_all`
  bool break_one(random_stream&);
  bool cut(node_id);  ///< no client reaches the node; connections that stand carry nothing, until `release_all`
  void release_all();

 private:
  struct packet {
    std::function<void()> arrive;
    std::size_t frame_bytes = 0;  ///< of a request
  };
  struct link : flow::connection {
    node_id node = 0;
    session_id session = 0;               ///< that lives by it
    const client_side* client = nullptr;  ///< null: it has closed
    bool server_open = false, stopped = false;
    bool is_paced = false;
    bool is_sending = false;  ///< the link is busy with the last packet
    bool has_taken_output = false;
    std::deque<packet> to_server, to_client;
    std::size_t server_due = 0, client_due = 0;
    std::deque<std::size_t> request_bytes;  ///< of the outstanding requests
    std::string received;                   ///< the beginning of a frame, on its way to the client
    std::int64_t last_to_server_us = 0, last_to_client_us = 0;
  };
  using connection_ptr = std::shared_ptr<link>;
  struct gateway {
    gateway(const flow::limits& limits, flow::transport& links) : flow(limits, links) {}
    flow::flow_control flow;
    health::memory_use reported;
    bool is_turn_due = false;
    bool is_tick_due = false;
  };

  flow::connection* find_open(conn_id) override;
  bool takes_output(flow::connection&) override;
  void report_alive(flow::connection&) override;
  void report_sent(flow::connection&, std::size_t reply_bytes) override;
  void read_on(flow::connection&) override;
  void send_keep_alive(flow::connection&) override;
  void close_stalled(flow::connection&, flow::stall) override;

  void queue(const connection_ptr&, bool to_server, std::function<void()>, std::size_t frame_bytes = 0);
  void flush(const connection_ptr&);
  gateway& gateway_of(node_id);
  bool carries(const link& c) const { return !c.stopped && !cut_.contains(c.node); }
  bool may_read(link&, std::size_t frame_bytes);
  void on_piece(const connection_ptr&, const delivery_batch&, const delivery_batch::item&);
  void complete_request(link&);
  void send_output(const connection_ptr&);
  void transmit(const connection_ptr&, std::size_t bytes);
  void schedule_turn(node_id);
  void take_turn(node_id, bool is_tick);
  bool end_of_service(link&);
  void break_off(const connection_ptr&);
  void item(node_id, request_batch::kind, conn_id, std::string_view);
  void hand_over(node_id);
  void forget_if_over(const connection_ptr&);

  world& world_;
  node_side nodes_;
  random_stream chance_;
  std::map<conn_id, connection_ptr> connections_;
  std::map<node_id, std::shared_ptr<request_batch>> gathering_;
  std::set<node_id> cut_;
  flow::limits limits_;
  std::map<node_id, gateway> gateways_;
  conn_id next_ = 0;
};

}  // namespace troupe::sim
