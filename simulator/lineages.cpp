/// Other ensembles than the first: the one that `troupe recover` makes, and the one that a wiped node bootstraps by itself.
/// The same zxid means different things in each, so each has an observer of its own.

#include <algorithm>

#include "persistence/backup/operations/recovery.hpp"
#include "simulator/ensemble.hpp"
#include "simulator/recovery/oracle.hpp"

namespace troupe::sim {

void ensemble::recover(const std::vector<node_id>& survivors, const std::vector<node_id>& into,
                       const std::vector<zab::member>& members) {
  command_machine host(world_, world_.set.seed + observers_.size());
  backup::recovery_request request{.data = {}, .choice = backup::recovery_choice::data};
  std::vector<remains> left;
  left.reserve(survivors.size());
  for (const auto id : survivors) {
    request.data.push_back(host.directory_for(id));
    host.mount(request.data.back(), at(id).on_disk);
    const auto& held = at(id).on_disk.durable();
    left.push_back({held.checkpoint(), held.state().base, held.state().last, true, true});
  }
  for (const auto id : into) request.into.push_back(host.directory_for(id));
  backup::recovery operation(host, request);
  operation.survey();
  const auto plan = operation.plan();
  operation.execute(plan);
  const auto zxid = plan.source->zxid;
  const oracle judge(world_, *this);
  judge.require_recovered(zxid, judge.recoverable_from(left));
  world_.count(zxid < watch().last_committed() ? "recovered with a loss" : "recovered without a loss");
  begin_lineage(judge.require_created(host, zxid), host.created(), members);
}

void ensemble::begin_lineage(log_records history, const std::map<node_id, std::unique_ptr<disk>>& directories,
                             const std::vector<zab::member>& members) {
  world_.trace([&] { return "a new ensemble begins at " + persistence::zxid_text(history.back().zxid); });
  membership_ = {members};
  current_ = observers_.size();
  observers_.emplace_back(world_, membership_, ids_, std::move(history));
  upgraded_ = true;  // This release has written the directories.
  for (const auto& [id, directory] : directories) {
    wipe(id);
    at(id).on_disk.heal();
    at(id).on_disk.restore(directory->snapshot());
    watch().on_recovered(at(id));
  }
}

log_records ensemble::history_up_to(zxid_t zxid) const {
  for (auto count = current_ + 1; count != 0; --count)
    if (auto history = observers_[count - 1].history_up_to(zxid); !history.empty()) return history;
  // A command may have made this data for a node that has never served it.
  for (auto stray = observers_.size() - 1; stray > current_; --stray)
    if (auto history = observers_[stray].history_up_to(zxid); !history.empty()) return history;
  return {};
}

void ensemble::expect_stray(node_id id) {
  at(id).lineage = observers_.size();
  observers_.emplace_back(world_, zab::membership{at(id).file.members}, ids_);
}

void ensemble::record_introduction(node& to, node_id from, const shared_bytes& frame) {
  if (to.has_met_ensemble || to.zab->last_logged() != 0 || !belongs(from)) return;
  to.has_met_ensemble = std::holds_alternative<zab::introduction>(zab::decode_message(frame).body);
}

/// To a node without data that no member reaches, a stray looks like a single node that is to be grown. The node cannot tell whether
/// the members are stopped or cut off. It must give them the peer timeout to answer, unless the stray has already grown.
bool ensemble::may_join_stray(const node& newcomer, const node& stray) const {
  const bool lists_only_strays = std::ranges::all_of(newcomer.file.members, [&](const zab::member& one) {
    return one.id == newcomer.id || (nodes_.contains(one.id) && is_stray(one.id));
  });
  const bool no_member_runs = std::ranges::none_of(membership_.members, [&](const zab::member& one) {
    return one.id == newcomer.id || (nodes_.contains(one.id) && nodes_.at(one.id)->up && !is_stray(one.id));
  });
  if (lists_only_strays || no_member_runs) return true;
  const bool has_waited = newcomer.env->monotonic_ms() - newcomer.started_ms >= world_.set.link_timeout_ms;
  return !newcomer.has_met_ensemble && (has_waited || !stray.zab->members().is_provisional());
}

void ensemble::check_apart(const node& from, const node& to, const zab::message& m) {
  // A node that joins a stray belongs to the stray from then on, and has to give way like it.
  const bool joins = std::holds_alternative<zab::follower_info>(m.body) && from.zab->last_logged() == 0;
  const bool involves_stray = from.lineage != to.lineage && std::min(from.lineage, to.lineage) >= current_;
  // A node may send its FollowerInfo before it has handled the leader's introduction, and so before it knows the ensemble id.
  const bool accepts_epoch = std::holds_alternative<zab::ack_epoch>(m.body) && from.zab->last_logged() == 0;
  // A leader sends no introduction until it has committed its first members record. The node then learns the id from that record.
  const auto known_id = from.zab->members().identity.id;
  if ((joins || accepts_epoch) && involves_stray && to.up && (!is_stray(to.id) || may_join_stray(from, to)) &&
      (known_id == to.zab->members().identity.id || (known_id == 0 && accepts_epoch))) {
    observer_of(to).on_other_machine(from.id, observer_of(from).view_of(from.id));
    at(from.id).lineage = to.lineage;
    if (is_stray(to.id)) world_.count("stray followed");
  }
  // A restore empties the running nodes one by one, and an empty node joins the quorum that still serves. The restore must then
  // empty it again, which the careless operator checks.
  if (joins && is_replacing && from.lineage == current_ && to.lineage < current_ && to.up &&
      at(from.id).port->rules().settings().mark == at(to.id).port->rules().settings().mark) {
    observer_of(to).on_other_machine(from.id, observer_of(from).view_of(from.id));
    at(from.id).lineage = to.lineage;
    world_.count("emptied node rejoins the old quorum");
  }
  // If the old quorum has ended before it gave that node any data, the node is still empty, and joins the new ensemble.
  if (joins && from.lineage < current_ && to.lineage == current_ && to.up && to.zab->last_logged() != 0) {
    observer_of(to).on_other_machine(from.id, observer_of(from).view_of(from.id));
    at(from.id).lineage = to.lineage;
  }
  // A leader that is down may have been wiped since it spoke.
  if (from.lineage == to.lineage || !to.up || to.zab->learners() == 0) return;
  const bool has_taken = std::holds_alternative<zab::truncated>(m.body) ||
                         std::holds_alternative<zab::snap_ack>(m.body) || std::holds_alternative<zab::ack>(m.body) ||
                         std::holds_alternative<zab::ack_new_leader>(m.body);
  if (!has_taken) return;
  world_.breach("ensembles_apart", "node " + std::to_string(from.id) + " is synchronised by node " +
                                       std::to_string(to.id) + ", which belongs to another ensemble");
}

}  // namespace troupe::sim
