/// What concerns the leader's whole life: who is with it, what comes from whom, when somebody is given up, and its end.

#include "cluster/zab/leader.hpp"

#include <algorithm>

#include "base/assertion.hpp"
#include "base/hex.hpp"

namespace troupe::zab {

namespace {
constexpr int install_patience = 10;  ///< times init_timeout_ms

/// Such a learner acknowledges late, but applies commits ahead of its disk, so its clients see current data.
bool lags_only_on_disk(const learner_progress& learner, const zab_settings& settings) {
  return settings.delivers_before_sync && learner.health && learner.health->disk_speed != health::state::ok;
}
}  // namespace

leader::leader(peer_state& self, std::int64_t now_ms) : self_(self), started_ms_(now_ms), pinged_ms_(now_ms) {}

void leader::start(const std::map<node_id, follower_info>& early, std::int64_t now_ms, effects& fx) {
  fx.log.push_back("elected as leader: waiting for followers");
  for (auto& [id, info] : early) on_follower_info(id, info, now_ms, fx);
  try_new_epoch(now_ms, fx);  // we may be a quorum by ourselves
}

// ---- who is with us

learner_progress* leader::find(node_id id) {
  auto found = learners_.find(id);
  return found == learners_.end() ? nullptr : &found->second;
}

const learner_progress* leader::find(node_id id) const {
  auto found = learners_.find(id);
  return found == learners_.end() ? nullptr : &found->second;
}

std::size_t leader::synced(bool voters) const {
  return static_cast<std::size_t>(std::count_if(learners_.begin(), learners_.end(), [&](auto& entry) {
    return entry.second.voter == voters && entry.second.at == stage::synced && !lagging_[entry.first];
  }));
}

bool leader::has_quorum_of_callers() const {
  return self_.ensemble().quorum(voters_with([](auto&) { return true; }));
}

std::size_t leader::lagging_learners() const {
  return static_cast<std::size_t>(
      std::count_if(learners_.begin(), learners_.end(), [this](auto& entry) { return lagging_[entry.first]; }));
}

// ---- what comes from whom

void leader::on_message(node_id from, message said, std::int64_t now_ms, effects& fx) {
  if (auto* info = std::get_if<follower_info>(&said.body)) {
    if (find(from)) return drop(from, "it sent FollowerInfo twice", fx);
    return on_follower_info(from, *info, now_ms, fx);
  }
  auto* learner = find(from);
  if (!learner) return;  // the rest of a conversation that has ended
  learner->heard_ms = now_ms;
  // Also from the first pong, before there is an epoch: the limits of the voters hold from the first write on.
  if (const auto* body = std::get_if<pong>(&said.body)) {
    learner->health = body->health;
    learner->unreached = body->unreached;
    if (body->health && body->health->memory_limit_bytes != 0) learner->memory_bytes = body->health->memory_limit_bytes;
    if (self_.memories.merge(body->memories)) fx.memories = self_.memories.list;
  }
  // What belongs to another epoch than ours is a sign of life, and no more.
  if (!epoch_announced_ || said.epoch != epoch_) return;
  if (auto* body = std::get_if<pong>(&said.body)) return on_pong(*learner, std::move(*body), now_ms, fx);
  if (auto* body = std::get_if<ack>(&said.body)) return on_ack(*learner, body->last, now_ms, fx);
  if (auto* body = std::get_if<requests>(&said.body)) return on_requests(*learner, std::move(*body), fx);
  if (auto* body = std::get_if<ack_epoch>(&said.body)) return on_ack_epoch(*learner, *body, now_ms, fx);
  if (auto* body = std::get_if<truncated>(&said.body)) return on_truncated(*learner, body->last, now_ms, fx);
  if (auto* body = std::get_if<snap_ack>(&said.body)) return on_snap_ack(*learner, body->index, now_ms, fx);
  if (std::holds_alternative<ack_new_leader>(said.body)) return on_ack_new_leader(*learner, now_ms, fx);
  accuse(from, "it sent a leader's message", fx);
}

void leader::on_pong(learner_progress& learner, pong answer, std::int64_t now_ms, effects& fx) {
  if (answer.receiving) learner.progress_ms = now_ms;
  if (answer.serial <= ping_serial_ && learner.at >= stage::epoch_acked) {
    if (learner.at == stage::synced) learner.confirmed_ping = std::max(learner.confirmed_ping, answer.serial);
    learner.answered_ping = std::max(learner.answered_ping, answer.serial);
    check_witnesses(now_ms, fx);
  }
  if (phase_ != phase::serving) return;
  if (answer.digest_form == tree::tree_sum_form && learner.at == stage::synced) {
    trees_.told(learner.id, {answer.digest_zxid, answer.digest});
    compare_trees(fx);
  }
  fx.touched.insert(fx.touched.end(), answer.touched.begin(), answer.touched.end());
  release_confirmed(fx);
}

void leader::compare_trees(effects& fx) {
  if (phase_ != phase::serving) return;
  const auto found = trees_.judge(self_.id(), self_.sums, self_.ensemble());
  for (auto id : found.news)
    fx.alarms.push_back("the tree of node " + std::to_string(id) + " differs from the tree of this node at zxid " +
                        to_hex(trees_.differs_at(id)));
  if (found.ours_is_wrong) {
    fx.fatal = "the tree of this node differs from the tree of the majority";
    fx.set_aside = true;
    return;
  }
  for (auto id : found.wrong) {
    self_.send(id, epoch_, differs{trees_.differs_at(id)}, fx);
    trees_.left(id);  // it comes back with another one
  }
}

void leader::on_receiving(node_id from, std::int64_t now_ms) {
  if (auto* learner = find(from)) learner->heard_ms = now_ms;
}

void leader::on_durable(std::int64_t sync_us, std::int64_t now_ms, effects& fx) {
  if (phase_ == phase::persisting_epoch && self_.durable(accepted_token_)) {
    phase_ = phase::collecting_ack_epochs;
    announce_epoch(fx);
    check_ack_epochs(now_ms, fx);
  }
  if (phase_ == phase::synchronizing) check_established(fx);
  maybe_commit(fx);
  if (phase_ != phase::serving) return;
  pacing_.on_own_sync(self_.log.durable(), sync_us, self_.log.committed() >= self_.log.durable());
  report_progress({}, fx);
}

// ---- who is given up

void leader::on_link_down(node_id id, effects& fx) {
  if (!find(id)) return;
  forget(id, fx);
  check_quorum();
}

void leader::forget(node_id id, effects& fx) {
  self_.checkpoints.interrupt(id, fx);
  learners_.erase(id);
  trees_.left(id);
}

void leader::drop(node_id id, const std::string& why, effects& fx) {
  fx.log.push_back("dropping learner " + std::to_string(id) + ": " + why);
  if (find(id)) forget(id, fx);
  self_.drop_link(id, fx);
  check_quorum();
}

void leader::accuse(node_id id, const std::string& what, effects& fx) {
  fx.accused.push_back("learner " + std::to_string(id) + ": " + what);
  drop(id, what, fx);
}

/// Once a quorum has spoken, a leader that loses it ends at once: its followers cannot be waiting for it.
void leader::check_quorum() {
  if (phase_ == phase::gathering) return;
  const bool enough =
      established_ ? quorum_of([](auto& learner) { return learner.at == stage::synced; }) : has_quorum_of_callers();
  if (!enough) self_.end("no quorum of followers is left");
}

std::vector<reach> leader::reach_of_voters() const {
  const auto committed = self_.log.committed();
  std::vector<reach> all{{self_.id(), std::min(self_.log.durable(), committed)}};
  for (auto& [id, learner] : learners_)
    if (learner.voter && learner.at == stage::synced) all.push_back({id, std::min(learner.acked, committed)});
  return all;
}

void leader::send_pings(std::int64_t now_ms, effects& fx, std::vector<node_id> origins) {
  pinged_ms_ = now_ms;
  ping asked{ping_serial_, {}, std::move(origins)};
  if (self_.voters_free_memory_bytes != health::unlimited) asked.free_memory_bytes = self_.voters_free_memory_bytes;
  // Not with each: every sync of a client is a round of pings.
  if (phase_ == phase::serving && now_ms - told_reach_ms_ >= self_.settings.ping_ms) {
    told_reach_ms_ = now_ms;
    asked.reached = reach_of_voters();
    self_.reached.learn(asked.reached, fx);
    asked.memories = self_.memories.list;
    asked.tree = self_.own_health.tree;
  }
  bool same = false;
  for (auto& [id, learner] : learners_) {
    self_.send(id, epoch_announced_ ? epoch_ : 0, asked, fx, same);
    same = true;
  }
}

/// How long a learner may take for its next step. One that has the whole checkpoint shows no progress until it has put
/// it in place and loaded it: a large one takes long, and whoever is dropped meanwhile begins anew, for ever.
std::int64_t leader::patience_ms(const learner_progress& learner) const {
  const auto* chunk = self_.checkpoints.chunk_for(learner.id);
  const bool installs = learner.at == stage::copying && chunk && chunk->last;
  return self_.settings.init_timeout_ms * (installs ? install_patience : 1);
}

/// When we end if we are not established. A voter that takes a large checkpoint takes its time: to end while it goes on
/// would make it begin anew under the next leader, and no quorum would ever be there.
std::int64_t leader::gives_up_ms() const {
  auto at_ms = started_ms_ + self_.settings.init_timeout_ms;
  for (auto& [id, learner] : learners_)
    if (learner.voter && learner.at >= stage::finding_place)
      at_ms = std::max(at_ms, learner.progress_ms + patience_ms(learner));
  return at_ms;
}

void leader::tick(std::int64_t now_ms, effects& fx) {
  if (phase_ == phase::gathering && now_ms - started_ms_ > self_.gather_patience_ms)
    return self_.end_for_lack_of_patience(self_.gather_patience_ms, "a quorum of followers did not connect in time");
  if (!established_ && now_ms > gives_up_ms())
    return self_.end("discovery and synchronization made no progress within init-timeout");
  if (auto ms = self_.disk_hangs_for_ms(now_ms))
    return self_.end("the disk of this node has not responded for " + std::to_string(*ms) + " ms");
  if (reported_ == discovery_verdict::waits_for_callers) check_ack_epochs(now_ms, fx);
  pacing_.tick(self_.log.committed());
  give_up_handing_over(now_ms);
  drop_the_stuck(now_ms, fx);
  update_lagging(now_ms, fx);
  review_health(now_ms, fx);
  if (!self_.ended && now_ms - pinged_ms_ >= self_.settings.ping_ms) send_pings(now_ms, fx);
}

void leader::drop_the_stuck(std::int64_t now_ms, effects& fx) {
  auto sync_timeout_ms = self_.settings.sync_timeout_ms;
  std::vector<std::pair<node_id, const char*>> stuck;
  for (auto& [id, learner] : learners_) {
    bool synced = learner.at == stage::synced;
    bool waits_for_us = learner.at == stage::informed || learner.at == stage::epoch_acked ||
                        (synced && learner.acked >= learner.sent) || (learner.witness_ping && !learner.witnessed);
    if (now_ms - learner.heard_ms > sync_timeout_ms)
      stuck.emplace_back(id, "silent for longer than sync-timeout");
    else if (waits_for_us)
      continue;
    else if (synced && now_ms - learner.progress_ms > sync_timeout_ms)
      stuck.emplace_back(id, "no acknowledgement within sync-timeout");
    else if (!synced && now_ms - learner.progress_ms > patience_ms(learner))
      stuck.emplace_back(id, "no progress within init-timeout");
  }
  for (auto& [id, why] : stuck) drop(id, why, fx);
}

/// A learner on a slow connection keeps acknowledging, so it is never stuck, however late its data is. It lags once it lacks a
/// transaction that was committed sync_timeout_ms ago. A message would wait behind those proposals, so the leader closes the connection:
/// the learner releases its clients, and catches up at its own pace. It serves again at half that lag, so that it does not flap.
void leader::update_lagging(std::int64_t now_ms, effects& fx) {
  if (phase_ != phase::serving) return;
  commits_.record(now_ms, self_.log.committed());
  node_id to_release = 0;
  for (const auto& [id, learner] : learners_) {
    if (learner.at != stage::synced) continue;
    const auto limit_ms = self_.settings.sync_timeout_ms / (lagging_[id] ? 2 : 1);
    const auto due = commits_.committed_at(now_ms - limit_ms);
    const bool lags = learner.acked < due;
    const auto is_another = [id = id](const auto& other) { return other.id != id && other.at == stage::synced; };
    if (lags && learner.up_to_date && !lags_only_on_disk(learner, self_.settings) && quorum_of(is_another))
      to_release = id;
    if (lags == lagging_[id]) continue;
    lagging_[id] = lags;
    const auto name = "node " + std::to_string(id);
    if (lags)
      fx.log.push_back(name + " is lagging: it has acknowledged " + to_hex(learner.acked) + ", but " + to_hex(due) +
                       " was committed at least " + std::to_string(limit_ms) +
                       " ms ago (sync-timeout). Check its network connection and disk");
    else
      fx.log.push_back(name + " is in sync again");
  }
  if (to_release != 0) drop(to_release, "it is lagging, so its clients must move to other nodes", fx);
  if (!self_.ended) send_up_to_date(fx);
}

// ---- from the prospective to the serving leader, and its end

/// The paper's established leader delivers the initial history before it broadcasts anything of its own: what it then
/// prepares is prepared on the state that every follower will have.
void leader::maybe_serve(std::int64_t now_ms, effects& fx) {
  if (phase_ != phase::synchronizing || !established_ || self_.ended) return;
  if (self_.log.delivered() < initial_history_last_) return;
  assert_that(self_.log.last() == initial_history_last_, "a leader appends nothing before it serves",
              {{"end of the log", self_.log.last()}, {"end of the initial history", initial_history_last_}});
  phase_ = phase::serving;
  assigned_ = make_zxid(epoch_, 0);
  fx.log.push_back("leading epoch " + std::to_string(epoch_));
  announce_write_limits(fx);
  self_.set_role(commit::role::leading, epoch_, self_.id(), fx);
  for (auto& [id, learner] : learners_) learner.progress_ms = now_ms;
  send_up_to_date(fx);
  conclude_member_change(fx);
}

void leader::send_up_to_date(effects& fx) {
  if (phase_ != phase::serving) return;
  for (auto& [id, learner] : learners_) {
    if (learner.up_to_date || learner.at != stage::synced || !is_bound(id)) continue;
    if (lagging_[id] && !lags_only_on_disk(learner, self_.settings)) continue;
    announce_write_limits(fx);  // This learner's disk may complete a quorum that has space.
    learner.up_to_date = true;
    self_.send(id, epoch_, up_to_date{self_.log.committed()}, fx);
  }
}

void leader::close(effects& fx) {
  for (auto& [id, learner] : learners_) {
    self_.checkpoints.interrupt(id, fx);
    self_.drop_link(id, fx);
  }
}

}  // namespace troupe::zab
