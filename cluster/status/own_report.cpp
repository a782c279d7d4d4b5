#include "cluster/status/own_report.hpp"

#include <algorithm>

#include "cluster/members/members_file.hpp"

namespace troupe::status {

namespace {

constexpr std::int64_t rate_window_ms = 5000;
constexpr std::int64_t min_sample_distance_ms = 400;

node_role replication_role(node_id self, const zab::zab_peer& peer) {
  const auto& members = peer.members();
  if (peer.role() == commit::role::looking) return node_role::looking;
  if (peer.role() == commit::role::leading)
    return members.members.size() == 1 ? node_role::standalone : node_role::leader;
  const auto* member = members.find(self);
  return member != nullptr && member->observer && !member->leaving ? node_role::observer : node_role::follower;
}

discovery_wait wait_of(const zab::discovery_quorum& facts) {
  discovery_wait wait{facts.verdict(), {}};
  const auto add = [&](const zab::discovery_answer& answer) {
    if (answer.data != zab::voter_data::intact) wait.forgetful.push_back({answer.id, answer.data});
  };
  add(facts.leader);
  std::ranges::for_each(facts.voters, add);
  return wait;
}

sync_state sync_state_of(zab::learner_position::doing what) {
  using doing = zab::learner_position::doing;
  if (what == doing::in_step) return sync_state::in_sync;
  if (what == doing::lagging) return sync_state::lagging;
  return what == doing::copying ? sync_state::copying : sync_state::catching_up;
}

bool was_reset(const traffic_totals& before, const traffic_totals& now) {
  return now.reads < before.reads || now.writes < before.writes || now.fsyncs < before.fsyncs ||
         now.read_us < before.read_us || now.write_us < before.write_us || now.fsync_us < before.fsync_us;
}

}  // namespace

node_report report_replication(node_id self, const zab::zab_peer& peer, std::int64_t now_ms) {
  node_report report;
  report.id = self;
  report.role = replication_role(self, peer);
  report.leader = report.has_leader() ? peer.leader() : node_id{0};
  report.epoch = peer.current_epoch();
  report.accepted_epoch = peer.accepted_epoch();
  report.epochs = peer.epochs();
  report.zxid = peer.delivered();
  report.last_logged = peer.last_logged();
  report.data = peer.data();
  if (peer.is_migrating()) report.mirror = mirror_problem::awaits_machines;
  report.forks = peer.forks(now_ms);
  report.rivals = peer.rivals();
  report.repairing = peer.mending();
  report.checkpoint_stalled = peer.checkpoint_stalled();
  report.health = peer.health();
  report.memories = peer.memories();
  if (const auto facts = peer.pending_discovery(now_ms)) report.waiting = wait_of(*facts);
  return report;
}

void add_learners(node_report& report, const std::vector<zab::learner_position>& positions, zxid_t logged,
                  const std::bitset<256>& connected) {
  if (!report.leads()) return;
  report.learners_compared_to = logged;
  for (const auto& one : positions)
    if (connected.test(one.id))
      report.learners.push_back({one.id, sync_state_of(one.what), one.logged, one.copied_percent});
}

bool differs_from(const zab::membership& listed, const zab::membership& actual) {
  // A file that copied a membership in transition would be wrong afterwards. After a recovery, observers still get their votes back.
  if (!actual.former.empty() || actual.voters() < actual.identity.wanted_voters) return false;
  const auto is_listed = [&](const zab::member& one) {
    const auto* found = listed.find(one.id);
    if (found == nullptr) return false;
    // Addresses may differ from node to node, but after a change of members they are the ensemble's.
    if (actual.version != 0 && !listed.from_file && !members::could_be_same_address(found->address, one.address))
      return false;
    return found->observer == one.observer && found->weight == one.weight && found->group == one.group;
  };
  return listed.members.size() != actual.members.size() || !std::ranges::all_of(actual.members, is_listed);
}

traffic_rates rate_meter::update(const traffic_totals& now, std::int64_t now_ms) {
  if (!samples_.empty() && now_ms - samples_.back().at_ms < min_sample_distance_ms) return rates_;
  if (!samples_.empty() && was_reset(samples_.back().totals, now)) samples_.clear();
  while (samples_.size() > 1 && now_ms - samples_.front().at_ms > rate_window_ms) samples_.pop_front();
  if (!samples_.empty()) {
    const auto& before = samples_.front().totals;
    const auto requests = now.reads - before.reads + now.writes - before.writes;
    const auto fsyncs = now.fsyncs - before.fsyncs;
    rates_.requests_per_s = requests * 1000 / static_cast<std::uint64_t>(now_ms - samples_.front().at_ms);
    if (requests != 0) rates_.latency_us = (now.read_us - before.read_us + now.write_us - before.write_us) / requests;
    if (fsyncs != 0) rates_.fsync_us = (now.fsync_us - before.fsync_us) / fsyncs;
  } else if (now.fsyncs != 0) {
    rates_.fsync_us = now.fsync_us / now.fsyncs;
  }
  samples_.push_back({now, now_ms});
  return rates_;
}

}  // namespace troupe::status
