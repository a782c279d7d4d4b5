/// Faults that wait for their moment: what goes wrong once in a million times by chance alone does so often here.

#include <algorithm>

#include "simulator/faults/faults.hpp"

namespace troupe::sim {

void faults::occasions() {
  if (freeze_leader_.happens()) freeze_leader();
  if (move_client_.happens() && move_client()) fired("client moved");
  if (change_members_.happens() && change_members()) fired("members changed");
  if (hand_over_.happens() && hand_over()) fired("lead handed over");
  if (upgrade_.in_use() && upgrade_.chance.one_in(300)) ask_for_level();
  wipe_behind();
  older_copy();
  maroon();
  if (rot_apart_.happens() && !recovering_) rot_apart();
  if (!crash_in_copy_.in_use()) return;
  for (auto id : nodes_.ids()) {
    auto& n = nodes_.at(id);
    if (!n.up || !n.copying || n.role != commit::role::looking) continue;
    if (!crash_in_copy_.takes_occasion()) continue;
    world_.count("crash in a copy");
    if (crash_in_copy_.chance.one_in(3)) {
      for (auto other : nodes_.ids()) nodes_.links().break_link(id, other);
    } else {
      nodes_.crash(id, power(crash_in_copy_.chance));
      n.restart_planned = true;
      restart_later(id);
    }
    n.copying = false;
  }
}

/// The leader stands still until the others have another one. When it goes on, it must not tell what is old. What is asked
/// behind a write of its own waits with it: clients that write go elsewhere, those that only read come to it, and it
/// stands still when nothing is under way.
void faults::freeze_leader() {
  auto l = nodes_.leader();
  if (!l) return;
  if (freeze_leader_.chance.one_in(3)) return freeze(l, 0);
  for (auto& c : clients_)
    if (c->only_reads())
      c->visit(l);
    else if (c->connected_to() == l)
      c->move();
  freeze(l, 300);
}

void faults::freeze(node_id l, int patience_ms) {
  if (!active_ || nodes_.leader() != l) return;
  auto settled = [&] {
    return nodes_.at(l).zab->pending() == 0 && std::all_of(clients_.begin(), clients_.end(), [&](auto& c) {
             return c->only_reads() == (c->connected_to() == l);
           });
  };
  if (patience_ms && !settled()) return world_.after(1000, [this, l, patience_ms] { freeze(l, patience_ms - 1); });
  // Its links may be read later than its clients.
  auto& chance = freeze_leader_.chance;
  auto links_late_us = chance.one_in(2) ? chance.between(0, 30'000) : 0;
  if (nodes_.pause(l, chance.between(600, world_.set.freeze_ms), links_late_us)) fired("leader frozen");
}

/// Its calls wait in the link between its node and the leader, while it goes on elsewhere: they must not take effect
/// behind what it asks there.
bool faults::move_client() {
  auto& chance = move_client_.chance;
  auto& c = *clients_[chance.draw(clients_.size())];
  auto from = c.connected_to(), leader = nodes_.leader();
  if (!from || !leader) return false;
  if (from == leader) return c.move(), true;
  nodes_.links().hold(from, leader, true);
  auto first = chance.between(1000, 60'000);
  world_.after(first, [this, &c, from] {
    if (active_ && c.connected_to() == from) c.move();
  });
  world_.after(first + chance.between(5000, 300'000),
               [this, from, leader] { nodes_.links().hold(from, leader, false); });
  return true;
}

/// A node stays without the others until it has served for a while without a quorum, and clients come to it: also those that
/// have seen more than it has, and those that are not content with it.
void faults::maroon() {
  auto& chance = maroon_.chance;
  if (marooned_) {
    auto& n = nodes_.at(marooned_);
    if (n.up && n.processor->read_only() && chance.one_in(150)) clients_[chance.draw(clients_.size())]->visit(n.id);
    return;
  }
  if (!maroon_.happens()) return;
  fired("node marooned");
  marooned_ = nodes_.any_node(chance);
  for (auto other : nodes_.ids()) nodes_.links().cut(marooned_, other);
  world_.after(chance.between(3'000'000, 6'000'000), [this] { marooned_ = 0; });
  if (!crash_.in_use() || recovering_ == marooned_ || !nodes_.at(marooned_).up || !chance.one_in(2)) return;
  fired("marooned node restarted");
  nodes_.crash(marooned_, power(chance));
  nodes_.at(marooned_).restart_planned = true;
  restart_later(marooned_, 100);
}

/// The wiped node and one that lags are a quorum by number, and together they lack what was committed. Somebody else
/// still has it, so nothing is lost that an ensemble may lose (cluster/zab/discovery.cpp tells why).
void faults::wipe_behind() {
  if (!wipe_behind_.in_use() || recovering_) return;
  auto id = nodes_.any_node(wipe_behind_.chance);
  std::vector<node_id> behind;
  if (!survives_loss(id, behind) || behind.empty() || !wipe_behind_.happens(20)) return;
  fired("wipe while another lags");
  nodes_.wipe(id);
  leave_with_those_behind(id, behind, wipe_behind_.chance);
}

/// The same with a node that has some of its data: those of an earlier time.
void faults::older_copy() {
  if (!older_copy_.in_use() || recovering_) return;
  const auto id = nodes_.any_node(older_copy_.chance);
  const auto& n = nodes_.at(id);
  if (!n.copy) {
    // The copy of a single voter is a whole quorum on older data, which docs/ensembles.md names as a limit.
    if (n.up && n.dying.empty() && !n.damaged && !n.decides_alone && older_copy_.happens(20)) nodes_.take_copy(id);
    return;
  }
  std::vector<node_id> behind;
  if (!survives_loss(id, behind) || !older_copy_.happens(behind.empty() ? 1 : 20)) return;
  fired("older copy put back");
  nodes_.put_copy_back(id);
  leave_with_those_behind(id, behind, older_copy_.chance);
}

bool faults::survives_loss(node_id id, std::vector<node_id>& behind) const {
  if (!nodes_.votes(id) || !nodes_.watch().survives_wipe(id, behind)) return false;
  // Rot that shows later would take a second copy away.
  return std::none_of(nodes_.ids().begin(), nodes_.ids().end(),
                      [&](node_id other) { return other != id && nodes_.votes(other) && nodes_.at(other).damaged; });
}

/// The node that has lost data is back soon, and those who have everything are killed.
void faults::leave_with_those_behind(node_id id, const std::vector<node_id>& behind, random_stream& chance) {
  recovering_ = id;
  nodes_.at(id).restart_planned = true;
  restart_later(id, 50);
  for (auto other : nodes_.ids()) {
    auto& n = nodes_.at(other);
    if (other == id || std::find(behind.begin(), behind.end(), other) != behind.end()) continue;
    if (!n.up || !nodes_.votes(other)) continue;
    nodes_.crash(other, power(chance));
    n.restart_planned = true;
    restart_later(other);
  }
}

/// None is whole, and each record is whole somewhere: they have to help each other before anyone can be elected.
void faults::rot_apart() {
  auto& log = nodes_.watch().committed();
  for (auto id : nodes_.ids()) {
    auto& n = nodes_.at(id);
    if (!n.up || n.damaged) return;
    if (!nodes_.watch().others_have_everything(id)) return;
  }
  if (log.size() <= nodes_.ids().size()) return;
  fired("rot on every node");
  auto& chance = rot_apart_.chance;
  auto at = log.size() - nodes_.ids().size();
  at -= chance.draw(std::min<std::size_t>(at, 20));
  for (auto id : nodes_.ids()) {
    auto& n = nodes_.at(id);
    nodes_.crash(id, power(chance));
    n.restart_planned = true;
    if (auto text = n.on_disk.rot_record(log[at++].zxid); !text.empty()) {
      n.damaged = true;
      nodes_.watch().on_damage(id);
      world_.count("record damaged");
      world_.trace([&] { return "node " + std::to_string(id) + ": " + text; });
    }
    restart_later(id);
  }
}

/// The others elect another one. Observers still reach it: they are part of no quorum.
void faults::hide(node_id elected) {
  if (!active_ || !hide_elected_.takes_occasion()) return;
  world_.count("elected leader hidden");
  world_.trace([&] { return "fault: node " + std::to_string(elected) + ", just elected, is hidden"; });
  auto hold = [this, elected](bool on) {
    for (auto other : nodes_.ids())
      if (nodes_.votes(other)) nodes_.links().hold(elected, other, on), nodes_.links().hold(other, elected, on);
  };
  hold(true);
  world_.after(hide_elected_.chance.between(100'000, 1'500'000), [hold] { hold(false); });
}

void faults::fail_truncation(node_id id) {
  if (!active_ || !fail_truncation_.takes_occasion()) return;
  world_.count("truncation failed");
  fail_disk(nodes_.at(id), fail_truncation_.chance, 4);
}

}  // namespace troupe::sim
