#include "simulator/ports.hpp"

#include <array>

#include "schema/jute.hpp"

namespace troupe::sim {

flow::pool_sizes pool_sizes_of(const options& o) {
  if (o.pool_bytes == 0) return {};
  return {.max_bytes = o.pool_bytes,
          .reserve_bytes = 128,
          .shared_bytes = 100,
          .window_bytes = o.pool_bytes / 2,
          .stall_ms = 300};
}

ports::ports(world& w, node_side n) : world_(w), nodes_(std::move(n)), chance_(w.chance_of("ports")) {
  limits_.max_outstanding = w.set.max_outstanding;
  limits_.max_outstanding_total = w.set.max_outstanding_total;
}

void ports::queue(const connection_ptr& c, bool to_server, std::function<void()> f, std::size_t frame_bytes) {
  auto& o = world_.set;
  auto& last = to_server ? c->last_to_server_us : c->last_to_client_us;
  last = std::max(last, world_.now_us() + o.delay_us + chance_.between(0, o.jitter_us));
  (to_server ? c->to_server : c->to_client).push_back({std::move(f), frame_bytes});
  if (o.client_bytes_per_ms != 0) last += static_cast<std::int64_t>(frame_bytes) * 1000 / o.client_bytes_per_ms;
  world_.at(last, [this, c, to_server] {
    ++(to_server ? c->server_due : c->client_due);
    flush(c);
  });
}

void ports::flush(const connection_ptr& c) {
  while (c->server_due && carries(*c)) {
    if (c->server_open && !may_read(*c, c->to_server.front().frame_bytes)) {
      world_.count("input that waits for answers");
      break;
    }
    auto f = std::move(c->to_server.front().arrive);
    c->to_server.pop_front(), --c->server_due;
    f();
  }
  while (c->client_due && carries(*c)) {
    auto f = std::move(c->to_client.front().arrive);
    c->to_client.pop_front(), --c->client_due;
    f();
  }
}

ports::gateway& ports::gateway_of(node_id node) {
  flow::transport& links = *this;
  return gateways_.try_emplace(node, limits_, links).first->second;
}

/// Each frame arrives in two reads, the second of which is its last byte.
bool ports::may_read(link& c, std::size_t frame_bytes) {
  auto& control = gateway_of(c.node).flow;
  const auto now_ms = world_.now_ms();
  if (c.paused && !control.try_unpause(c, now_ms)) return false;
  if (frame_bytes == 0) return true;
  c.heard_ms = now_ms;
  control.set_input(c, frame_bytes - 1);
  const bool has_room = control.reserve_frame(c, frame_bytes, now_ms) == flow::flow_control::verdict::go_on;
  if (!has_room) world_.count("request that waits for memory");
  if (has_room && !control.is_full_for(c) && !control.holds_back(c, frame_bytes)) return true;
  control.pause(c, now_ms);
  schedule_turn(c.node);
  return false;
}

void ports::on_delayed(const commit::throttle_change& change) {
  world_.count(change.for_memory ? "read that waits for memory" : "throttled by a tenant's rate");
  if (!find_open(change.conn)) return;
  const auto c = connections_.at(change.conn);
  gateway_of(c->node).flow.set_delayed(*c, change.for_memory, change.is_throttled, world_.now_ms());
  send_output(c);
}

void ports::on_pool(node_id node, const msg::free_memory& free) {
  gateway_of(node).flow.on_pool(free.pool, free.request_bytes, free.voters_bytes);
  schedule_turn(node);
}

void ports::schedule_turn(node_id node) {
  if (std::exchange(gateway_of(node).is_turn_due, true)) return;
  world_.after(0, [this, node] { nodes_.when_awake(node, [this, node] { take_turn(node, false); }); });
}

void ports::take_turn(node_id node, bool is_tick) {
  auto& gate = gateway_of(node);
  (is_tick ? gate.is_tick_due : gate.is_turn_due) = false;
  if (is_tick) gate.flow.on_tick(world_.now_ms());
  gate.flow.resume_waiting(world_.now_ms());
  gate.flow.report_sent();
  const auto report = [&](msg::memory_used::part part, std::uint64_t bytes) {
    const auto change = static_cast<std::int64_t>(bytes - std::exchange(gate.reported.*part, bytes));
    if (change != 0) nodes_.uses_memory(node, {part, change});
  };
  if (is_tick && world_.set.pool_bytes != 0) {
    report(&health::memory_use::requests, gate.flow.request_bytes());
    report(&health::memory_use::unsent_events, gate.flow.event_bytes());
  }
  if (std::exchange(gate.is_tick_due, true)) return;
  world_.after(world_.set.min_session_timeout_ms * 1000 / 6,
               [this, node] { nodes_.when_awake(node, [this, node] { take_turn(node, true); }); });
}

flow::connection* ports::find_open(conn_id id) {
  const auto found = connections_.find(id);
  return found != connections_.end() && found->second->server_open ? found->second.get() : nullptr;
}

bool ports::takes_output(flow::connection& state) {
  auto& c = *connections_.at(state.id);
  return std::exchange(c.has_taken_output, false) || (c.unsent() == 0 && c.client_due == 0);
}

void ports::report_alive(flow::connection& c) {
  item(connections_.at(c.id)->node, request_batch::kind::alive, c.id, "");
}

void ports::report_sent(flow::connection& c, std::size_t reply_bytes) {
  const auto node = connections_.at(c.id)->node;
  item(node, request_batch::kind::sent, c.id, "");
  gathering_[node]->items.back().sent_bytes = static_cast<std::uint32_t>(reply_bytes);
}

void ports::read_on(flow::connection& state) {
  const auto c = connections_.at(state.id);
  if (!c->paused || gateway_of(c->node).flow.try_unpause(*c, world_.now_ms())) flush(c);
}

void ports::send_keep_alive(flow::connection& state) {
  world_.count("keep-alive for a waiting client");
  const auto c = connections_.at(state.id);
  queue(c, false, [this, c] {
    if (!c->client) return break_off(c);  // A closed socket answers with a reset.
    if (c->client->kept_alive) c->client->kept_alive();
  });
}

void ports::close_stalled(flow::connection& state, flow::stall kind) {
  world_.count("stalled connection closed");
  const auto c = connections_.at(state.id);
  if (kind == flow::stall::output && c->is_sending)
    world_.breach("protocol", "a connection that takes its output was closed as stalled");
  break_off(c);
}

/// Without a bandwidth, the kernel's buffer has no end either.
void ports::send_output(const connection_ptr& c) {
  constexpr std::size_t packet_bytes = 1'500;
  if (!c->server_open) return;
  const auto rate = world_.set.client_bytes_per_ms;
  if (rate == 0) transmit(c, c->unsent());
  if (const auto bytes = std::min(c->unsent(), packet_bytes);
      rate != 0 && bytes != 0 && !c->is_sending && carries(*c)) {
    transmit(c, bytes);
    c->is_sending = true;
    world_.after(static_cast<std::int64_t>(bytes) * 1000 / rate, [this, c] {
      c->is_sending = false;
      send_output(c);
    });
  }
  auto& control = gateway_of(c->node).flow;
  control.on_flushed(*c, world_.now_ms());
  if (control.has_drained(*c) && std::exchange(c->is_paced, false)) nodes_.drained(c->node, c->id);
  schedule_turn(c->node);
  if (c->paused) read_on(*c);
}

void ports::transmit(const connection_ptr& c, std::size_t bytes) {
  while (bytes != 0) {
    std::array<std::string_view, 1> parts;
    c->out.peek(parts);
    const auto part = parts.front().substr(0, bytes);
    c->received.append(part);
    c->out.consume(part.size());
    c->has_taken_output = carries(*c);
    bytes -= part.size();
  }
  for (;;) {
    jute::reader in(c->received);
    const std::string frame(in.buffer());
    if (!in.ok()) return;
    c->received.erase(0, sizeof(std::int32_t) + frame.size());
    queue(c, false, [c, frame] {
      if (c->client) c->client->frame(c->id, frame);
    });
  }
}

/// The node has nothing to do with the connection any more. False: so it was already.
bool ports::end_of_service(link& c) {
  if (!std::exchange(c.server_open, false)) return false;
  gateway_of(c.node).flow.forget(c);
  c.out = {};
  schedule_turn(c.node);
  return true;
}

conn_id ports::connect(node_id node, const client_side* client, conn_id port) {
  auto c = std::make_shared<link>();
  c->id = ++next_ | port, c->node = node, c->client = client;
  connections_[c->id] = c;
  queue(c, true, [this, c] {
    if (!nodes_.up(c->node)) {
      queue(c, false, [this, c] {
        if (c->client) std::exchange(c->client, nullptr)->ended(c->id);
        forget_if_over(c);
      });
      return;
    }
    if (!c->client) return forget_if_over(c);
    c->server_open = true;
    item(c->node, request_batch::kind::opened, c->id, "127.0.0.1");
    queue(c, false, [c] {
      if (c->client) c->client->connected(c->id);
    });
  });
  return c->id;
}

void ports::send(conn_id id, std::string frame) {
  auto it = connections_.find(id);
  if (it == connections_.end()) return;
  const auto frame_bytes = frame.size();
  queue(
      it->second, true,
      [this, c = it->second, frame = std::move(frame)] {
        if (!c->server_open) return;
        if (frame.size() > world_.set.max_request_bytes) {
          world_.count("request too large");
          return break_off(c);
        }
        auto& control = gateway_of(c->node).flow;
        control.set_input(*c, 0);
        control.add_requests(*c, 1, frame.size());
        c->request_bytes.push_back(frame.size());
        item(c->node, request_batch::kind::frame, c->id, frame);
        if (control.must_pause(*c)) control.pause(*c, world_.now_ms());
      },
      frame_bytes);
}

void ports::close(conn_id id) {
  auto it = connections_.find(id);
  if (it == connections_.end()) return;
  auto c = it->second;
  c->client = nullptr;
  queue(c, true, [this, c] {
    if (end_of_service(*c)) item(c->node, request_batch::kind::closed, c->id, "");
    forget_if_over(c);
  });
}

void ports::item(node_id node, request_batch::kind what, conn_id id, std::string_view bytes) {
  world_.note(0x200 + static_cast<std::uint64_t>(what), node, id, bytes.size());
  auto& g = gathering_[node];
  if (!g) {
    g = std::make_shared<request_batch>();
    // What comes within one wake-up of the I/O thread goes on together.
    world_.after(chance_.between(0, 200), [this, node] { nodes_.when_awake(node, [this, node] { hand_over(node); }); });
  }
  g->items.push_back({id, what, static_cast<std::uint32_t>(g->bytes.size()), static_cast<std::uint32_t>(bytes.size())});
  g->bytes.append(bytes);
}

void ports::hand_over(node_id node) {
  auto batch = std::exchange(gathering_[node], nullptr);
  if (!batch || !nodes_.up(node)) return;
  for (auto& i : batch->items) {
    auto c = connections_.find(i.conn);
    const bool shows_life = i.what == request_batch::kind::frame || i.what == request_batch::kind::alive;
    if (!shows_life || c == connections_.end()) continue;
    if (c->second->server_open && c->second->session) nodes_.heard(node, c->second->session);
  }
  nodes_.requests(node, std::move(batch));
}

void ports::belongs_to(conn_id id, session_id s) {
  if (auto it = connections_.find(id); it != connections_.end()) it->second->session = s;
}

void ports::complete_request(link& c) {
  if (c.request_bytes.empty())
    return world_.breach("protocol", "node " + std::to_string(c.node) + " answers where nothing was asked");
  gateway_of(c.node).flow.remove_requests(c, 1, c.request_bytes.front());
  c.request_bytes.pop_front();
}

void ports::on_piece(const connection_ptr& c, const delivery_batch& b, const delivery_batch::item& i) {
  const auto piece = std::string_view(b.bytes).substr(i.at, i.size);
  const auto body = body_in(b.bodies, i.body);
  jute::reader in(piece);
  if (in.i32() != static_cast<std::int32_t>(piece.size() + (body ? body->size() : 0)) - 4)
    world_.breach("whole_frames", "node " + std::to_string(c->node) + " delivers a piece that is not one frame");
  c->out.tail().append(piece);
  if (body) c->out.append(body);
  if (!i.is_reply) return;
  nodes_.answers(c->node);
  if (c->held != 0)
    --c->held;
  else
    complete_request(*c);
  flow::flow_control::on_reply(*c, piece.size(), body, world_.now_ms());
  if (c->timeout_ms != 0) return;
  in.i32();  // the version of the ConnectResponse
  c->timeout_ms = in.i32();
}

void ports::deliver(node_id node, const delivery_batch& b) {
  for (auto& i : b.items) {
    if (!find_open(i.conn)) continue;
    const auto c = connections_.at(i.conn);
    if (i.held) {
      complete_request(*c);
      gateway_of(node).flow.on_reply_held(*c, world_.now_ms());
    }
    if (i.size != 0) on_piece(c, b, i);
    if (i.paced) c->is_paced = true;
    if (i.close) {
      transmit(c, c->unsent());
      break_off(c);
    }
    send_output(c);
  }
}

void ports::node_ended(node_id node) {
  gathering_[node] = nullptr;
  for (auto& [id, c] : connections_) {
    if (c->node != node || !end_of_service(*c)) continue;
    queue(c, false, [this, c = c] {
      if (c->client) std::exchange(c->client, nullptr)->ended(c->id);
      forget_if_over(c);
    });
  }
  gateways_.erase(node);
}

void ports::forget_if_over(const connection_ptr& c) {
  if (!c->client && !c->server_open) connections_.erase(c->id);
}

bool ports::hold_one(random_stream& chance) {
  if (connections_.empty()) return false;
  auto it = connections_.begin();
  std::advance(it, static_cast<long>(chance.draw(connections_.size())));
  return !std::exchange(it->second->stopped, true);
}

bool ports::break_one(random_stream& chance) {
  if (connections_.empty()) return false;
  auto it = connections_.begin();
  std::advance(it, static_cast<long>(chance.draw(connections_.size())));
  break_off(it->second);
  return true;
}

void ports::break_off(const connection_ptr& c) {
  if (end_of_service(*c)) item(c->node, request_batch::kind::closed, c->id, "");
  queue(c, false, [this, c] {
    if (c->client) std::exchange(c->client, nullptr)->ended(c->id);
    forget_if_over(c);
  });
}

void ports::release_all() {
  cut_.clear();
  std::vector<connection_ptr> all;
  for (auto& [id, c] : connections_) all.push_back(c);
  for (auto& c : all) {
    c->stopped = false;
    flush(c);
    send_output(c);
  }
}

bool ports::cut(node_id node) { return cut_.insert(node).second; }

}  // namespace troupe::sim
