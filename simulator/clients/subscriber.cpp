#include "simulator/clients/subscriber.hpp"

#include <utility>

#include "schema/jute.hpp"

namespace troupe::sim {

namespace protocol = troupe::client;

namespace {

constexpr std::size_t most_subscriptions = 3, most_reads = 4;

}  // namespace

subscriber::subscriber(world& w, ensemble& nodes, history::history& h, history::client_id id)
    : library_client(w, nodes, h, id, "subscriber") {}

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
  if (why) *why = name_ + " has not been told everything";
  return false;
}

void subscriber::add_told(std::vector<const told_subscription*>& list) const {
  for (auto& s : ended_) list.push_back(&s);
  for (auto& [id, s] : subscriptions_) list.push_back(&s.what);
}

// ---- what it hears

void subscriber::answer(protocol::ticket who, const protocol::outcome& got) {
  if (gone_) return;
  if (got.code) world_.breach("protocol", name_ + " is refused with error " + std::to_string(got.code));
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
      world_.breach("subscriptions_complete", name_ + " has to begin anew at node " + std::to_string(node_) +
                                                  ", whose log has all that it lacks");
  }
  s.told = now.zxid;
  s.what.heard.push_back(std::move(now));
  s.what.windows.push_back(window());
}

void subscriber::tell(protocol::subscription_ended&& e) {
  world_.breach("subscriptions_complete", name_ + ": a subscription was ended: " + e.why);
}

}  // namespace troupe::sim
