#include "simulator/faults/faults.hpp"

#include <algorithm>
#include <utility>

#include "cluster/zab/member_history.hpp"

namespace troupe::sim {

faults::faults(world& w, ensemble& e, std::vector<std::unique_ptr<client>>& c) : world_(w), nodes_(e), clients_(c) {}

void faults::start() {
  active_ = true;
  nodes_.on_elected = [this](node_id id) { hide(id); };
  nodes_.on_truncating = [this](node_id id) { fail_truncation(id); };
  tick();
}

bool faults::fired(const char* what) {
  world_.count(what);
  world_.trace([&] { return std::string("fault: ") + what; });
  return true;
}

void faults::tick() {
  watch_recovery();
  if (change_needs_forsaken()) {
    world_.count("dead voter started for a change of members");
    relent();
  }
  operate();
  if (active_) {
    network_faults();
    node_faults();
    disk_faults();
    occasions();
  }
  world_.after(1000, [this] { tick(); });
}

void faults::network_faults() {
  auto& net = nodes_.links();
  auto a = nodes_.any_node(victims_);
  auto b = nodes_.any_node(victims_);
  if (break_link_.happens() && net.break_link(a, b)) fired("link broken");
  if (partition_.happens() && partition(a, b)) fired("partition");
  if (one_way_.happens() && one_way(a)) fired("one-way partition");
  if (clog_.happens() && net.hold(a, b, true)) fired("clog");
  if (clog_.happens() && net.release_one(clog_.chance)) fired("clog released");
  if (cut_client_.happens() && cut_client(a)) fired("client cut off");
  if (heals_.draw(1'000'000) >= static_cast<std::uint64_t>(world_.set.heal) || marooned_) return;
  fired("healed");
  net.heal();
  nodes_.doors().release_all();
}

bool faults::partition(node_id a, node_id b) {
  auto& all = nodes_.ids();
  bool any = false;
  auto cut = [&](node_id x, node_id y) { any |= nodes_.links().cut(x, y); };
  auto cut_if = [&](auto apart) {
    for (std::size_t x = 0; x < all.size(); ++x)
      for (auto y = x + 1; y < all.size(); ++y)
        if (apart(x, y)) cut(all[x], all[y]);
  };
  auto& chance = partition_.chance;
  switch (chance.draw(5)) {
    case 0:  // one alone
      for (auto other : all) cut(a, other);
      break;
    case 1: {  // two camps
      auto camp = chance.draw(std::uint64_t{1} << all.size());
      cut_if([&](auto x, auto y) { return (camp >> x & 1) != (camp >> y & 1); });
      break;
    }
    case 2:  // a bridge: `a` sees all, the others nobody else
      cut_if([&](auto x, auto y) { return all[x] != a && all[y] != a; });
      break;
    case 3:  // a ring: each sees its two neighbours; with five, each sees a majority, and no two the same
      cut_if([&](auto x, auto y) { return y - x != 1 && y - x != all.size() - 1; });
      break;
    default:
      cut(a, b);
  }
  return any;
}

/// What `a` says reaches only some of the others, or what some of the others say does not reach it.
bool faults::one_way(node_id a) {
  auto& chance = one_way_.chance;
  const bool mute = chance.one_in(2);
  const bool all = chance.one_in(3);
  bool any = false;
  for (auto other : nodes_.ids())
    if (all || chance.one_in(2))
      any |= mute ? nodes_.links().hold(a, other, true) : nodes_.links().hold(other, a, true);
  return any;
}

bool faults::cut_client(node_id a) {
  auto& chance = cut_client_.chance;
  switch (chance.draw(4)) {
    case 0:
      return nodes_.doors().cut(a);
    case 1:
      return nodes_.doors().hold_one(chance);
    case 2:
      return nodes_.doors().break_one(chance);
    default: {
      auto& client = *clients_[chance.draw(clients_.size())];
      client.vanish(chance.between(1000, 4'000'000));
      return true;
    }
  }
}

void faults::fail_disk(node& n, random_stream& chance, std::uint64_t within) {
  if (chance.one_in(2))
    n.on_disk.fail_write(1 + chance.draw(within));
  else
    n.on_disk.fail_sync(1 + chance.draw(within));
}

void faults::restart_later(node_id id) { restart_later(id, world_.set.down_ms); }

void faults::restart_later(node_id id, std::int64_t within_ms) {
  world_.after(restarts_.between(1000, within_ms * 1000), [this, id] {
    auto& n = nodes_.at(id);
    if (n.refused) {  // an operator moves the data away
      if (!may_lose_data(id)) return restart_later(id);
      nodes_.wipe(id);
      recovering_ = id;
    }
    n.on_disk.heal();
    if (active_) disturb_recovery(n);
    nodes_.start(id);
    n.restart_planned = false;  // if it is down again, the next tick sees it
  });
}

/// The node goes down, or its disk fails, while it recovers what is on it, or soon after.
void faults::disturb_recovery(node& n) {
  if (crash_in_write_.in_use() && crash_in_write_.chance.one_in(4)) {
    auto kind = power(crash_in_write_.chance) ? crash::power : crash::process;
    n.on_disk.crash_at(1 + crash_in_write_.chance.draw(8), kind);
  } else if (io_error_.in_use() && io_error_.chance.one_in(8)) {
    fail_disk(n, io_error_.chance, 4);
  }
}

void faults::node_faults() {
  auto& o = world_.set;
  auto id = nodes_.any_node(victims_);
  if (victims_.one_in(3) && nodes_.leader()) id = nodes_.leader();
  auto& n = nodes_.at(id);
  if (n.up && recovering_ != id) {
    if (crash_.happens() && fired("crash")) {
      nodes_.crash(id, power(crash_.chance));
      restart_later(id);
    } else if (stop_.happens() && fired("stop")) {
      nodes_.stop(id);
      restart_later(id);
    } else if (crash_in_write_.happens()) {
      auto kind = power(crash_in_write_.chance) ? crash::power : crash::process;
      n.on_disk.crash_at(1 + crash_in_write_.chance.draw(12), kind);
    }
  }
  if (pause_.happens() && nodes_.pause(id, pause_.chance.between(1, o.pause_ms))) fired("pause");
  if (recovering_ == 0 && crash_all_.happens() && fired("crash of all")) {
    bool p = power(crash_all_.chance);
    for (auto every : nodes_.ids())
      if (nodes_.at(every).up) {
        nodes_.crash(every, p);
        restart_later(every);
      }
  }
  if (rolling_restart_.happens() && fired("rolling restart")) rolling_restart();
  if (wall_jump_.happens() && fired("wall clock jump"))
    n.wall_offset_ms += wall_jump_.chance.between(-3600000, 3600000);
  if (freeze_clock_.happens() && nodes_.freeze_clock(id, freeze_clock_.chance.between(1, o.pause_ms)))
    fired("clock stands still");
}

/// As an operator does it, if an impatient one: one after the other, whether the last one is back in the ensemble or not.
void faults::rolling_restart() {
  std::int64_t at = 0;
  for (auto id : nodes_.ids()) {
    world_.after(at, [this, id] {
      if (!active_ || !nodes_.at(id).up || recovering_ == id) return;
      nodes_.stop(id);
      nodes_.at(id).restart_planned = true;
      restart_later(id, 100);
    });
    at += rolling_restart_.chance.between(20'000, 600'000);
  }
}

/// Whoever looks after the machines: starts what ended by itself.
void faults::operate() {
  for (auto every : nodes_.ids()) {
    auto& m = nodes_.at(every);
    if (!m.up && !m.restart_planned && m.in_service) {
      m.restart_planned = true;
      restart_later(every);
    }
    if (m.up) m.restart_planned = false;
  }
}

bool faults::may_lose_data(node_id id) const {
  return (recovering_ == 0 || recovering_ == id) && nodes_.watch().others_have_everything(id);
}

/// The node that lost its data has it again once it is in the leader's epoch with everything, and its new data directory is bound.
/// The binding must be on its disk. After a power failure, a node that knew it only in memory rightly counts as having lost data.
void faults::watch_recovery() {
  if (!recovering_) return;
  auto& n = nodes_.at(recovering_);
  auto l = nodes_.leader();
  if (!n.up || !l || n.role == commit::role::looking || n.epoch != nodes_.at(l).epoch ||
      n.zab->last_logged() != nodes_.at(l).zab->last_logged() || !n.zab->is_bound({n.id, n.instance}))
    return;
  const zab::member_history stored(n.zab->members(), n.on_disk.durable().state().members);
  if (stored.is_bound({n.id, n.instance})) recovering_ = 0;
}

bool faults::slow_down_disk(node_id id) {
  auto& chance = slow_disk_.chance;
  auto& n = nodes_.at(nodes_.leader() != 0 && !chance.one_in(3) ? nodes_.leader() : id);
  if (n.busy_after_write_us != 0) return false;
  n.busy_after_write_us = chance.between(1, world_.set.sync_timeout_ms) * 1000;
  world_.after(chance.between(100'000, 4'000'000), [this, &n] {
    if (active_) n.busy_after_write_us = 0;
  });
  return true;
}

void faults::disk_faults() {
  auto id = nodes_.any_node(victims_);
  auto& n = nodes_.at(id);
  if (stall_.happens() && nodes_.stall(id, stall_.chance.between(1, world_.set.stall_ms))) fired("disk stalled");
  if (slow_disk_.happens() && slow_down_disk(id)) fired("slow disk");
  if (n.up && recovering_ != id && io_error_.happens()) fail_disk(n, io_error_.chance, 5);
  if (n.up && recovering_ != id && disk_full_.happens()) {
    n.on_disk.limit(n.on_disk.used_bytes() + disk_full_.chance.draw(30000));
    world_.after(disk_full_.chance.between(1000, 3'000'000), [this, id] { nodes_.at(id).on_disk.limit(UINT64_MAX); });
  }
  auto damage = [&](fault& kind, const char* what, auto hit) {
    if (!kind.in_use() || recovering_ != 0 || !may_lose_data(id) || !kind.happens()) return;
    if (n.up) nodes_.crash(id, kind.chance.one_in(2));
    recovering_ = id;
    if (auto text = hit(n.on_disk); !text.empty()) {
      fired(what);
      n.damaged = true;
      nodes_.watch().on_damage(id);
      world_.trace([&] { return "node " + std::to_string(id) + ": " + text; });
    }
    n.restart_planned = true;
    restart_later(id);
  };
  damage(rot_, "rot", [](disk& d) { return d.rot(); });
  damage(lost_commit_, "lost commit", [&](disk& d) {
    return lost_commit_.chance.one_in(3) ? d.lose_newest_checkpoint_commit() : d.lose_newest_log_commit();
  });
  if (wipe_.in_use() && recovering_ == 0 && may_lose_data(id) && wipe_.happens() && fired("wipe")) {
    nodes_.wipe(id);
    recovering_ = id;
    n.restart_planned = true;
    restart_later(id);
  }
}

void faults::suspend() {
  active_ = false;
  nodes_.links().heal();
  nodes_.doors().release_all();
  for (auto id : nodes_.ids()) {
    nodes_.at(id).on_disk.heal();
    nodes_.at(id).busy_after_write_us = 0;
  }
}

void faults::stop() {
  suspend();
  nodes_.on_elected = nodes_.on_truncating = nullptr;
  if (end_.one_in(3) && !world_.set.operate) forsake_some();
  for (auto id : nodes_.ids()) {
    nodes_.at(id).on_disk.resize(UINT64_MAX);
    nodes_.start(id);
  }
}

/// A minority of the voters stays down: the others are a quorum and have to serve. Not if one of them has lost data, or
/// may still find that it has: it serves only with all others there (docs/ensembles.md, "When a node has lost its data").
void faults::forsake_some() {
  auto& all = nodes_.membership();
  std::vector<node_id> left, forsaken;
  for (auto& m : all.members) {
    auto& n = nodes_.at(m.id);
    if (recovering_ || n.refused || n.damaged) return;
    if (!nodes_.votes(m.id)) continue;
    if (n.on_disk.durable().state().current_epoch == 0) return;
    (end_.one_in(2) ? left : forsaken).push_back(m.id);
  }
  if (forsaken.empty() || !all.quorum(left)) return;
  for (auto id : forsaken) {
    nodes_.crash(id, power(end_));
    nodes_.at(id).forsaken = true;
  }
  for (const auto id : nodes_.ids())
    if (!nodes_.at(id).forsaken) spared_.push_back(id);
  fired("minority left dead");
}

/// A change that was requested before the voters died needs a quorum of the new members too, as in ZooKeeper.
bool faults::change_needs_forsaken() const {
  return std::ranges::any_of(spared_, [this](node_id id) {
    const auto& n = nodes_.at(id);
    return n.up && n.zab != nullptr && !n.zab->members().former.empty() && !n.zab->members().quorum(spared_);
  });
}

void faults::relent() {
  spared_.clear();
  for (auto id : nodes_.ids())
    if (std::exchange(nodes_.at(id).forsaken, false)) nodes_.start(id);
}

}  // namespace troupe::sim
