#include "simulator/checks/bad_disk_check.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/health/transfer_policy.hpp"
#include "schema/jute.hpp"

namespace troupe::sim {

namespace {

/// Whether the leader and the nodes that follow it are a quorum without `bad`.
bool serves_without(ensemble& nodes, node_id bad) {
  const auto epoch = nodes.at(nodes.leader()).epoch;
  std::vector<node_id> serving;
  for (const auto id : nodes.ids())
    if (id != bad && nodes.at(id).role != commit::role::looking && nodes.at(id).epoch == epoch) serving.push_back(id);
  return nodes.membership().quorum(serving);
}

}  // namespace

/// Seeds are left out in which the other disks or the links are slow too, or in which leaders change for other reasons.
bool bad_disk_check::suits_seed() const {
  const auto& set = world_.set;
  const options usual;
  return set.slow_sync_us == 0 && set.slow_us == 0 && set.max_counter == usual.max_counter &&
         set.answer_timeout_ms == usual.answer_timeout_ms && set.sync_timeout_ms == usual.sync_timeout_ms;
}

bool bad_disk_check::others_are_quorum(node_id leader) const {
  std::vector<node_id> others;
  for (const auto id : nodes_.ids())
    if (id != leader && nodes_.at(id).up && nodes_.belongs(id)) others.push_back(id);
  return nodes_.membership().former.empty() && nodes_.membership().quorum(others);
}

bool bad_disk_check::wait_for(const std::function<bool()>& condition, std::int64_t limit_ms) {
  for (const auto end_ms = world_.now_ms() + limit_ms; !condition(); step_())
    if (world_.now_ms() > end_ms) return false;
  return true;
}

/// False if the leader has neither applied the write nor ended its leadership in that time.
bool bad_disk_check::write(std::int64_t limit_ms) {
  const auto& leader = nodes_.at(nodes_.leader());
  const auto before = leader.processor->database().zxid();
  std::string body;
  jute::writer set_data(body);
  set_data.ustring("/");
  set_data.null_buffer();
  set_data.i32(-1);
  nodes_.ask_leader(zk::op::set_data, std::move(body));
  return wait_for([&] { return leader.role != commit::role::leading || leader.processor->database().zxid() > before; },
                  limit_ms);
}

void bad_disk_check::check_stall(node& leader) {
  const auto stall_ms = world_.set.sync_timeout_ms * 3 / 4;
  nodes_.stall(leader.id, stall_ms);
  // The second write finds the first one still on its way to the leader's disk.
  for (int i = 0; i < 2; ++i)
    if (nodes_.leader() == leader.id && !write(stall_ms / 3))
      world_.breach("bad_disk_costs_nothing", "a write waits for the disk of leader " + std::to_string(leader.id));
  wait_for([&] { return !leader.stalled; }, stall_ms);
  world_.count("writes beside a stalled leader's disk");
}

void bad_disk_check::check_transfer(node& leader) {
  const auto sync_timeout_ms = world_.set.sync_timeout_ms;
  const bool is_slow = world_.chance_of("kind of bad disk").one_in(2);
  if (is_slow)
    leader.busy_after_write_us = sync_timeout_ms * 1000 / 3;
  else
    leader.nearly_full = true;
  const auto fault = "the disk of node " + std::to_string(leader.id) + (is_slow ? " is slow" : " is nearly full");
  world_.trace([&] { return "---- " + fault; });
  const auto keep_writing = [&] {
    // A new leader rightly refuses writes for as long as its quorum depends on the nearly full disk.
    if (nodes_.leader() == 0 || (!is_slow && !serves_without(nodes_, leader.id)))
      step_();
    else if (!write(nodes_.leads_within_ms()))
      world_.breach("bad_disk_costs_nothing", "a write is not committed while " + fault);
  };

  const auto limit_ms = 3 * health::transfer_policy::pause_factor * sync_timeout_ms;
  for (const auto end_ms = world_.now_ms() + limit_ms; nodes_.leader() == 0 || nodes_.leader() == leader.id;
       keep_writing())
    if (world_.now_ms() > end_ms)
      return world_.breach("leaves_bad_disk",
                           fault + ", but no other node leads after " + std::to_string(limit_ms) + " ms");
  world_.count(is_slow ? "leadership left a slow disk" : "leadership left a nearly full disk");

  for (const auto end_ms = world_.now_ms() + 2 * sync_timeout_ms; world_.now_ms() < end_ms; keep_writing())
    if (nodes_.leader() == leader.id) return world_.breach("leaves_bad_disk", fault + ", but it leads again");
}

void bad_disk_check::run() {
  if (!suits_seed() || !world_.chance_of("bad disk check").one_in(2)) return;
  const auto is_disturbed = [&](node_id id) {
    const auto& one = nodes_.at(id);
    return one.up && (one.paused || one.stalled || one.frozen_us || one.zab->health().disk_speed != health::state::ok ||
                      one.zab->health().disk_space != health::state::ok);
  };
  const auto is_healthy = [&] {
    std::string why;
    return std::ranges::none_of(nodes_.ids(), is_disturbed) && nodes_.converged(&why);
  };
  if (!wait_for(is_healthy, nodes_.converges_within_ms()))
    return world_.breach("converges", "the disks do not count as healthy again");
  auto& leader = nodes_.at(nodes_.leader());
  if (!others_are_quorum(leader.id) || leader.processor->database().level() < level_since("Zab.successor")) return;
  // The leader hears of the followers' health with its next ping.
  wait_for([] { return false; }, 3 * world_.set.ping_interval_ms);
  if (nodes_.leader() != leader.id) return;
  if (!world_.set.read_only_mode) check_stall(leader);
  check_transfer(leader);
}

}  // namespace troupe::sim
