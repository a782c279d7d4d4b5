#include "simulator/clients/subscriber.hpp"

#include <utility>

#include "schema/jute.hpp"

namespace troupe::sim {

namespace protocol = troupe::client;

namespace {

constexpr std::size_t most_subscriptions = 3, most_reads = 4;
constexpr std::int64_t no_deadline = -1;
constexpr std::int64_t least_subscriber_timeout_ms = 500;

protocol::machine_options options_for(const world& w, random_stream& chance, std::size_t nodes) {
  protocol::machine_options o;
  o.nodes = nodes, o.deadline_ms = no_deadline;
  o.timeout_ms = static_cast<std::int32_t>(chance.between(least_subscriber_timeout_ms, w.set.max_session_timeout_ms));
  o.connect_timeout_ms = 1000, o.max_backoff_ms = 200;
  o.seed = static_cast<std::uint32_t>(chance.draw(UINT32_MAX));
  return o;
}

}  // namespace

subscriber::subscriber(world& w, ensemble& nodes, history::history& h, history::client_id id)
    : world_(w),
      nodes_(nodes),
      history_(h),
      id_(id),
      chance_(w.chance_of(name())),
      machine_(options_for(w, chance_, nodes.ids().size()), *this) {
  hooks_.connected = [this](conn_id c) { on_connected(c); };
  hooks_.frame = [this](conn_id c, std::string_view f) { on_frame(c, f); };
  hooks_.ended = [this](conn_id c) { on_ended(c); };
  hooks_.kept_alive = [this] {
    heard_ms_ = world_.now_ms();
    machine_.on_bytes(heard_ms_);
  };
}

// ---- what it does

void subscriber::work() {
  if (gone_) return;
  turn([this] {
    machine_.start(world_.now_ms());
    machine_.on_tick(world_.now_ms());
    ask();
  });
  world_.after(chance_.between(1000, 100'000), [this] { work(); });
}

void subscriber::ask() {
  auto now = world_.now_ms();
  auto dice = working_ ? chance_.draw(30) : 30;
  if (dice == 0 && machine_.connected()) return report_loss("it goes elsewhere");
  if (working_ && subscriptions_.size() < most_subscriptions && (subscriptions_.empty() || dice < 4))
    return subscribe();
  if (auto first = subscriptions_.begin(); dice == 4 && first->second.begun) {
    machine_.unsubscribe(now, protocol::nobody, 0, first->first);
    ended_.push_back(std::move(first->second.what));
    subscriptions_.erase(first);
  } else if (machine_.outstanding() < most_reads && (working_ || !knows_everything(nullptr))) {
    machine_.ask(now, of_read, protocol::kind::read, zk::op::exists, 0,
                 [](jute::writer& w) { w.ustring("/"), w.boolean(false); });
  }
}

void subscriber::subscribe() {
  told_subscription s;
  s.path = "/";
  if (!chance_.one_in(3))
    s.path.append("k").append(std::to_string(chance_.draw(static_cast<std::uint64_t>(world_.set.keys))));
  s.where = static_cast<protocol::scope>(chance_.draw(3));
  s.with_data = !chance_.one_in(4);
  s.since = static_cast<zxid_t>(chance_.draw(3)) - 1;
  if (s.since > 0) s.since = told_;  // what its session has seen, any node that takes it has
  // A replay from far back meets ACLs that have changed since.
  if (s.since > 0 && !ended_.empty() && chance_.one_in(2))
    s.since = std::visit([](const auto& heard) { return heard.zxid; }, ended_.front().heard.front());
  auto id = machine_.subscribe(world_.now_ms(), of_subscribe, 0, s.path, s.where, s.with_data, s.since);
  const auto since = s.since;
  subscriptions_[id] = {std::move(s), false, since};
}

bool subscriber::knows_everything(std::string* why) const {
  if (told_ >= nodes_.watch().last_committed()) return true;
  if (why) *why = name() + " has not been told everything";
  return false;
}

void subscriber::leave() {
  gone_ = true;
  machine_.abandon("it leaves");
}

void subscriber::add_told(std::vector<const told_subscription*>& list) const {
  for (auto& s : ended_) list.push_back(&s);
  for (auto& [id, s] : subscriptions_) list.push_back(&s.what);
}

// ---- its connection

template <class F>
void subscriber::turn(F&& what) {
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
        return world_.breach("protocol", name() + " " + translator_->why());
      for (auto& i : asked.items) nodes_.doors().send(conn_, std::string(asked.view(i)));
      bytes.remove_prefix(frame.size());
    }
  }
}

void subscriber::dial(std::size_t node) {
  ++dials_;
  node_ = nodes_.ids()[node];
  translator_.emplace(gateway::actor_translator::limits{});
  conn_ = nodes_.doors().connect(node_, &hooks_, actor_port_bit);
}

void subscriber::hang_up() {
  const bool is_node_silent = world_.now_ms() - heard_ms_ >= least_subscriber_timeout_ms / 3;
  may_warn_ = machine_.connected() ? reports_loss_ || is_node_silent : dials_ >= nodes_.ids().size();
  if (conn_) nodes_.doors().close(std::exchange(conn_, 0));
}

void subscriber::on_connected(conn_id c) {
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

void subscriber::on_frame(conn_id c, std::string_view frame) {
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

void subscriber::on_ended(conn_id c) {
  if (c != conn_) return;
  conn_ = 0;
  turn([this] { report_loss("the node closed the connection"); });
}

void subscriber::report_loss(std::string_view why) {
  reports_loss_ = true;
  machine_.on_lost(world_.now_ms(), why);
  reports_loss_ = false;
}

// ---- what it hears

void subscriber::note(std::string_view line) {
  world_.trace([&] { return name() + ": " + std::string(line); });
  if (!gone_ && !std::exchange(may_warn_, false)) world_.breach("protocol", name() + ": " + std::string(line));
}

void subscriber::session_is(protocol::session_event now) {
  if (!gone_ && now.state == protocol::session_state::closed) world_.breach("protocol", name() + " has given up");
}

void subscriber::answer(protocol::ticket who, const protocol::outcome& got) {
  if (gone_) return;
  if (got.code) world_.breach("protocol", name() + " is refused with error " + std::to_string(got.code));
  if (who == of_subscribe) subscriptions_.at(got.reference).begun = true;
  told_ = std::max(told_, got.zxid);
  for (auto& [id, s] : subscriptions_) {
    if (!s.begun) continue;
    s.told = got.zxid;
    s.what.heard.push_back(told_subscription::answered{got.zxid});
    s.what.windows.push_back(window());
  }
}

decision_window subscriber::window() const { return {applied_at_connect_, nodes_.watch().last_committed()}; }

void subscriber::tell(protocol::changes&& c) {
  world_.note(0x400, id_, static_cast<std::uint64_t>(c.zxid), c.list.size());
  world_.count("subscription told of a transaction");
  auto& s = subscriptions_.at(c.subscription);
  s.told = c.zxid;
  s.what.heard.push_back(std::move(c));
  s.what.windows.push_back(window());
}

void subscriber::tell(protocol::state&& now) {
  world_.note(0x401, id_, static_cast<std::uint64_t>(now.zxid), now.list.size());
  auto& s = subscriptions_.at(now.subscription);
  auto& n = nodes_.at(node_);
  if (now.too_old) {
    world_.count("subscription begun anew");
    if (n.up && n.boot == boot_ && s.told >= n.log->state().base)
      world_.breach("subscriptions_complete", name() + " has to begin anew at node " + std::to_string(node_) +
                                                  ", whose log has all that it lacks");
  }
  s.told = now.zxid;
  s.what.heard.push_back(std::move(now));
  s.what.windows.push_back(window());
}

void subscriber::tell(protocol::subscription_ended&& e) {
  world_.breach("subscriptions_complete", name() + ": a subscription was ended: " + e.why);
}

}  // namespace troupe::sim
