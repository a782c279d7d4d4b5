#include "simulator/clients/library_client.hpp"

#include <utility>

#include "schema/jute.hpp"

namespace troupe::sim {

namespace protocol = troupe::client;

namespace {

constexpr std::int64_t no_deadline = -1;
constexpr std::int64_t least_library_timeout_ms = 500;

protocol::machine_options options_for(const world& w, random_stream& chance, std::size_t nodes,
                                      std::int32_t timeout_ms) {
  protocol::machine_options o;
  o.nodes = nodes, o.deadline_ms = no_deadline;
  o.timeout_ms = static_cast<std::int32_t>(chance.between(least_library_timeout_ms, w.set.max_session_timeout_ms));
  if (timeout_ms != 0) o.timeout_ms = timeout_ms;
  o.connect_timeout_ms = 1000, o.max_backoff_ms = 200;
  o.seed = static_cast<std::uint32_t>(chance.draw(UINT32_MAX));
  return o;
}

}  // namespace

library_client::library_client(world& w, ensemble& nodes, history::history& h, history::client_id id, const char* role,
                               std::int32_t timeout_ms)
    : world_(w),
      nodes_(nodes),
      history_(h),
      id_(id),
      name_(std::string(role) + " " + std::to_string(id)),
      chance_(w.chance_of(name_)),
      machine_(options_for(w, chance_, nodes.ids().size(), timeout_ms), *this) {
  hooks_.connected = [this](conn_id c) { on_connected(c); };
  hooks_.frame = [this](conn_id c, std::string_view f) { on_frame(c, f); };
  hooks_.ended = [this](conn_id c) { on_ended(c); };
  hooks_.kept_alive = [this] {
    heard_ms_ = world_.now_ms();
    machine_.on_bytes(heard_ms_);
  };
}

void library_client::leave() {
  gone_ = true;
  machine_.abandon("it leaves");
}

void library_client::vanish() {
  conn_ = 0;
  turn([this] { report_loss("its proxy has failed"); });
}

void library_client::turn(const std::function<void()>& what) {
  what();
  may_warn_ = false;
  if (machine_.connected()) dials_ = 0;
  while (std::exchange(output_waits_, false)) {
    protocol::word_buffer out;
    while (machine_.fill(world_.now_ms(), out, SIZE_MAX)) {
    }
    std::string_view bytes(reinterpret_cast<const char*>(out.data()), out.size() * 8);
    while (!bytes.empty()) {
      request_batch asked;
      auto frame = translator_->first_frame(bytes);
      if (frame.empty() || !translator_->take(frame, conn_, asked))
        return world_.breach("protocol", name_ + " " + translator_->why());
      for (const auto& item : asked.items) {
        on_sending(asked.view(item));
        nodes_.doors().send(conn_, std::string(asked.view(item)));
      }
      bytes.remove_prefix(frame.size());
    }
  }
}

void library_client::dial(std::size_t node) {
  ++dials_;
  node_ = only_node_ != 0 ? only_node_ : nodes_.ids()[node];
  translator_.emplace(gateway::actor_translator::limits{});
  conn_ = nodes_.doors().connect(node_, &hooks_, actor_port_bit);
}

void library_client::hang_up() {
  const bool is_node_silent = world_.now_ms() - heard_ms_ >= least_library_timeout_ms / 3;
  may_warn_ = machine_.connected() ? reports_loss_ || is_node_silent : dials_ >= nodes_.ids().size();
  if (conn_) nodes_.doors().close(std::exchange(conn_, 0));
}

void library_client::on_connected(conn_id c) {
  if (c != conn_) return;
  boot_ = nodes_.at(node_).boot;
  applied_at_connect_ = nodes_.at(node_).up ? nodes_.at(node_).processor->database().zxid() : 0;
  if (!machine_.session().session) {  // the log will show whether one was opened
    history::entry e;
    e.at_us = world_.now_us(), e.client = id_, e.call = history_.entries.size() + 1;
    e.asked.op = zk::op::create_session;
    history_.entries.push_back(std::move(e));
  }
  turn([this] { machine_.on_dialled(world_.now_ms()); });
}

void library_client::on_frame(conn_id c, std::string_view frame) {
  if (c != conn_) return;
  heard_ms_ = world_.now_ms();
  std::string piece, out;
  jute::writer(piece).buffer(frame);
  translator_->collect(piece);
  translator_->write_frame(out);
  auto words = reinterpret_cast<const std::uint64_t*>(out.data());
  turn([&] { machine_.on_message(world_.now_ms(), {words + 1, out.size() / 8 - 1}); });
  nodes_.doors().belongs_to(c, machine_.session().session);
}

void library_client::on_ended(conn_id c) {
  if (c != conn_) return;
  conn_ = 0;
  turn([this] { report_loss("the node closed the connection"); });
}

void library_client::report_loss(std::string_view why) {
  reports_loss_ = true;
  machine_.on_lost(world_.now_ms(), why);
  reports_loss_ = false;
}

void library_client::note(std::string_view line) {
  world_.trace([&] { return name_ + ": " + std::string(line); });
  if (!gone_ && !std::exchange(may_warn_, false)) world_.breach("protocol", name_ + ": " + std::string(line));
}

void library_client::session_is(protocol::session_event now) {
  if (!gone_ && now.state == protocol::session_state::closed) world_.breach("protocol", name_ + " has given up");
}

}  // namespace troupe::sim
