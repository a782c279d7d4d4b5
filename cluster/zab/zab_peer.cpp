#include "cluster/zab/zab_peer.hpp"

#include <algorithm>
#include <map>
#include <stdexcept>
#include <utility>

#include "base/assertion.hpp"
#include "cluster/flow/memory_pool.hpp"
#include "cluster/members/history_relation.hpp"
#include "cluster/zab/introductions.hpp"
#include "cluster/zab/invariants.hpp"
#include "cluster/zab/leader.hpp"
#include "cluster/zab/learner.hpp"
#include "cluster/zab/mending.hpp"

namespace troupe::zab {

struct zab_peer::impl {
  impl(zab_settings settings, const log_state& found, zxid_t applied)
      : self(std::move(settings), found, applied), mends(self, found.damaged), introducing(self) {}

  peer_state self;
  // One side at a time, none while we look.
  std::unique_ptr<zab::leader> leading;
  std::unique_ptr<zab::learner> learning;
  /// FollowerInfo of those who took us for the leader sooner than we did: one a peer, forgotten with its link.
  std::map<node_id, follower_info> early;
  zab::mending mends;
  introductions introducing;
  bool resting = false;  ///< our role ended, and we may not look yet
  std::optional<std::int64_t> rests_until_ms;
  bool waits_for_space = false;         ///< the transaction log has no room for locks, so we take no role
  bool stopped = self.settings.fenced;  ///< our data is obsolete: until the process has ended we take no role
  bool has_yielded = false;             ///< no later message may choose another way to give up our data
  std::optional<std::int64_t> state_store_silent_ms;  ///< nothing before its first sign of life
  std::int64_t ticked_ms = 0;
  invariants facts;

  /// A pause of the whole process does not count. A leader's checkpoint may take several times as long to load.
  void watch_state_store(std::int64_t now_ms) {
    constexpr std::int64_t longest_tick_ms = 250;
    constexpr std::int64_t load_factor = 5;
    constexpr std::int64_t least_timeout_ms = 3'000;  // It reports once a second.
    const auto elapsed_ms = std::min(now_ms - std::exchange(ticked_ms, now_ms), longest_tick_ms);
    if (state_store_silent_ms) *state_store_silent_ms += elapsed_ms / (self.install.irrevocable() ? load_factor : 1);
    self.checkpoint_stalled = state_store_silent_ms > std::max(self.settings.init_timeout_ms, least_timeout_ms);
  }

  /// A node that served without granting locks would be in a state that no ZooKeeper client expects. A node that has just started, or
  /// that receives a snapshot, goes on, because it may be about to replace its files with smaller ones.
  void watch_disk_space(std::int64_t now_ms, effects& fx) {
    const bool is_installing = self.install.zxid != 0 || self.partial_install.zxid != 0;
    const bool lacks_space = self.own_health.shortage.stops_serving && self.has_served && !is_installing;
    const bool has_waited = std::exchange(waits_for_space, lacks_space);
    if (lacks_space && (leading || learning)) self.end("the disk of this node is full");
    if (has_waited) maybe_look(now_ms, fx);
  }

  /// A warning keeps leadership from being transferred to this node.
  health::state disk_speed() const {
    return std::max(self.disk.current(), self.checkpoint_stalled ? health::state::warning : health::state::ok);
  }

  /// The end of every step: what became deliverable, and the end of the conversation if that was its last.
  void settle(std::int64_t now_ms, effects& fx) {
    if (!self.ended) {
      if (!mends.under_way()) self.log.deliver(fx);  // corrupt records below the commit point cannot be read yet
      if (leading) leading->maybe_serve(now_ms, fx);
      if (learning) learning->maybe_serve(fx);
      if (leading) leading->finish_handing_over(fx);
      if (leading) leading->tell_who_is_in_step(fx);
    }
    self.commit_wait.observe(self.log.durable(), self.log.committed(), now_ms);
    introducing.announce_commit(now_ms, fx);
    if (self.ended) end_conversation(now_ms, fx);
    facts.check(self, leading.get(), learning.get());
  }

  void on_link_down(node_id peer, effects& fx) {
    early.erase(peer);
    introducing.on_link_down(peer, fx);
    mends.on_link_down(peer);
    if (leading) leading->on_link_down(peer, fx);
    if (learning && learning->leader_id() == peer) learning->on_link_down();
  }

  void on_introduction(node_id from, const introduction& said, std::int64_t now_ms, effects& fx) {
    const auto outcome = introducing.on_introduction(from, said, now_ms, fx);
    if (const auto stray = introducing.take_exposed_stray()) {
      self.drop_link(stray, fx);
      on_link_down(stray, fx);
    }
    carry_out(outcome, from, fx);
  }

  void on_notice_of_data(node_id from, const pong& notice, std::int64_t now_ms, effects& fx) {
    carry_out(introducing.on_notice_of_data(from, notice, now_ms, fx), from, fx);
    if (introducing.rivals().any() && (leading || learning))
      self.end("node " + std::to_string(from) + " has another tree to which clients have written");
  }

  void carry_out(introductions::outcome outcome, node_id from, effects& fx) {
    if (introductions::is_refusal(outcome)) {
      self.drop_link(from, fx);
      on_link_down(from, fx);
    } else if (outcome != introductions::outcome::nothing_new && leading) {
      self.end("node " + std::to_string(from) +
               " has committed a membership or writes that this node's transaction log lacks");
    }
    if (outcome == introductions::outcome::data_is_obsolete) stopped = true;
    if (fx.resyncs) has_yielded = true;
  }

  /// For the result of an election. Beside a rival or on a full disk the node rests instead, until that has ended.
  bool takes_role(effects& fx) {
    if (stopped) return false;
    if (introducing.rivals().none() && !waits_for_space) return true;
    resting = true;
    fx.rest = true;
    return false;
  }

  /// Whoever ends it drops the link, so nothing late can be taken for a part of the next one.
  void end_conversation(std::int64_t now_ms, effects& fx) {
    fx.log.push_back("looking: " + *self.ended);
    fx.role_ends.push_back(*self.ended);
    self.ended.reset();
    if (self.heir) self.transfers.on_transfer(now_ms);
    if (leading) leading->close(fx);
    if (learning) learning->close(now_ms, fx);
    leading.reset();
    learning.reset();
    if (self.role != commit::role::looking) self.set_role(commit::role::looking, 0, 0, fx);
    self.leader = 0;
    introducing.on_role_ended(fx);
    // Our vote may be the best one, and would bring leadership back to the same disk. The others are a quorum without us.
    // With a stalled checkpoint the rest covers a whole election, because this node would otherwise win the second attempt.
    const auto rest_ms =
        self.settings.answer_timeout_ms + (self.checkpoint_stalled ? self.settings.gather_timeout_ms : 0);
    if (std::exchange(self.stands_aside, false)) rests_until_ms = now_ms + rest_ms;
    resting = true;
    fx.rest = true;
    maybe_look(now_ms, fx);
  }

  /// Not while a checkpoint is being put in place, since our history is about to change; nor while our disk hangs: with
  /// the best vote we would be elected again and again, and could never lead.
  void maybe_look(std::int64_t now_ms, effects& fx) {
    if (!resting || stopped || waits_for_space || self.install.zxid || self.disk_hangs_for_ms(now_ms)) return;
    if (introducing.rivals().any()) return;
    if (rests_until_ms && now_ms < *rests_until_ms) return;
    rests_until_ms.reset();
    resting = false;
    fx.rest = false;
    fx.look = true;
    fx.heir = std::exchange(self.heir, {});
  }

  void require_no_role() const {
    assert_that(!leading && !learning, "a role begins when the former one has ended",
                {{"leading", leading != nullptr}, {"learning", learning != nullptr}});
  }
};

zab_peer::zab_peer(zab_settings settings, log_state found, zxid_t applied)
    : impl_(std::make_unique<impl>(std::move(settings), found, applied)) {
  if (found.accepted_epoch < found.current_epoch)
    throw std::runtime_error("the log's current epoch " + std::to_string(found.current_epoch) +
                             " is after its accepted epoch " + std::to_string(found.accepted_epoch));
}
zab_peer::~zab_peer() = default;
zab_peer& zab_peer::operator=(zab_peer&&) noexcept = default;

// ---- what the election decided

void zab_peer::lead(std::int64_t now_ms, effects& fx) {
  if (!impl_->takes_role(fx)) return;
  impl_->require_no_role();
  impl_->leading = std::make_unique<zab::leader>(impl_->self, now_ms);
  auto early = std::move(impl_->early);
  impl_->early.clear();
  impl_->leading->start(early, now_ms, fx);
  impl_->settle(now_ms, fx);
}

void zab_peer::follow(node_id leader, std::int64_t now_ms, effects& fx) {
  if (!impl_->takes_role(fx)) return;
  impl_->require_no_role();
  impl_->self.checkpoints.give_up(now_ms, fx);
  impl_->learning = std::make_unique<zab::learner>(impl_->self, leader, now_ms);
  impl_->learning->start(now_ms, fx);
  impl_->settle(now_ms, fx);
}

// ---- from peers

void zab_peer::on_message(node_id from, message said, std::int64_t now_ms, effects& fx) {
  // What still comes over a link that we asked to drop belongs to a conversation that has ended.
  if (!impl_->self.links.test(from)) return;
  if (impl_->has_yielded || impl_->introducing.rivals().test(from)) return;
  if (const auto* notice = std::get_if<pong>(&said.body); notice && said.epoch == 0 && notice->digest_zxid != 0) {
    impl_->on_notice_of_data(from, *notice, now_ms, fx);
    return impl_->settle(now_ms, fx);
  }
  if (const auto* introduced = std::get_if<introduction>(&said.body)) {
    impl_->on_introduction(from, *introduced, now_ms, fx);
    return impl_->settle(now_ms, fx);
  }
  impl_->introducing.on_accepted(from);
  if (auto* wanted = std::get_if<records_wanted>(&said.body)) {
    if (wanted->zxids.size() <= most_records_wanted) fx.finds.push_back({from, std::move(wanted->zxids)});
    return;
  }
  if (auto* found = std::get_if<records_found>(&said.body)) {
    if (impl_->mends.under_way()) impl_->mends.on_found(from, std::move(*found), now_ms, fx);
    return impl_->settle(now_ms, fx);
  }
  if (const auto* report = std::get_if<progress>(&said.body)) {
    if (impl_->learning) impl_->learning->on_progress(from, said.epoch, *report, fx);
    return impl_->settle(now_ms, fx);
  }
  if (impl_->leading)
    impl_->leading->on_message(from, std::move(said), now_ms, fx);
  else if (impl_->learning && impl_->learning->leader_id() == from && !std::holds_alternative<follower_info>(said.body))
    impl_->learning->on_message(std::move(said), now_ms, fx);
  else if (auto* info = std::get_if<follower_info>(&said.body))
    impl_->early[from] = *info;
  impl_->settle(now_ms, fx);
}

void zab_peer::on_link(node_id peer, bool up, std::int64_t now_ms, effects& fx) {
  impl_->self.links.set(peer, up);
  if (up) {
    impl_->introducing.on_link_up(peer, fx);  // before FollowerInfo
    if (impl_->learning && impl_->learning->leader_id() == peer) impl_->learning->on_link_up(now_ms, fx);
  } else {
    const bool was_rival = impl_->introducing.rivals().test(peer);
    impl_->on_link_down(peer, fx);
    if (was_rival) impl_->maybe_look(now_ms, fx);
  }
  impl_->settle(now_ms, fx);
}

void zab_peer::on_receiving(node_id from, std::int64_t now_ms, effects& fx) {
  if (!impl_->self.links.test(from)) return;
  if (impl_->leading) impl_->leading->on_receiving(from, now_ms);
  if (impl_->learning && impl_->learning->leader_id() == from) impl_->learning->on_receiving(now_ms, fx);
}

void zab_peer::on_joined_history(effects& fx) {
  // The connection may end before that ensemble has introduced itself.
  impl_->self.saw_other_data_in = impl_->self.current_epoch;
  impl_->self.last_write.reset();
  if (impl_->self.members.forget_announcement()) fx.members = members();
}

// ---- from our own disk

void zab_peer::on_file(const membership& file, effects& fx) {
  impl_->self.members.on_file(file);
  if (file.from_file) impl_->self.settings.file = file.members;
  fx.members = members();
}

void zab_peer::on_durable(std::uint64_t token, std::int64_t now_ms, effects& fx, std::int64_t sync_us) {
  impl_->self.log.on_durable(token);
  auto& install = impl_->self.install;
  if (install.reset && impl_->self.durable(install.reset)) {
    if (impl_->learning) impl_->learning->on_installed(fx);
    install = {};
  }
  impl_->maybe_look(now_ms, fx);
  impl_->mends.on_durable(fx);
  if (impl_->leading) impl_->leading->on_durable(sync_us, now_ms, fx);
  if (impl_->learning) impl_->learning->on_durable(now_ms, fx);
  impl_->settle(now_ms, fx);
}

void zab_peer::on_log_read(const read_log& read, log_read_result result, std::int64_t now_ms, effects& fx) {
  if (read.purpose != impl_->self.id()) {
    if (impl_->leading) impl_->leading->on_log_read(read, std::move(result), now_ms, fx);
  } else {  // to truncate our log, or to deliver what left its window: the serial tells
    if (impl_->learning) impl_->learning->on_log_read(read, result, now_ms, fx);
    impl_->self.log.on_log_read(read, std::move(result), fx);
  }
  impl_->settle(now_ms, fx);
}

void zab_peer::on_records_read(const find_records& asked, found_records found, std::int64_t now_ms, effects& fx) {
  records_found answer{std::move(found.records), std::move(found.missing)};
  answer.serving = impl_->self.role != commit::role::looking;
  answer.whole = !impl_->mends.under_way() && !impl_->self.lost() && !impl_->self.copied;
  if (impl_->self.links.test(asked.asked_by)) impl_->self.send(asked.asked_by, 0, std::move(answer), fx);
  impl_->settle(now_ms, fx);
}

void zab_peer::on_snapshot_chunk(node_id learner, snap_chunk chunk, std::int64_t now_ms, effects& fx) {
  const bool fits = impl_->self.checkpoints.on_read(learner, std::move(chunk), fx);
  if (impl_->leading) impl_->leading->on_checkpoint_read(learner, fits, now_ms, fx);
  impl_->settle(now_ms, fx);
}

void zab_peer::on_state_store_alive() { impl_->state_store_silent_ms = 0; }

void zab_peer::on_chunk_installed(std::uint32_t index, std::int64_t now_ms, effects& fx) {
  if (impl_->self.stale_installs) {
    --impl_->self.stale_installs;
    return;
  }
  auto& install = impl_->self.install;
  if (!install.in_flight || install.last || index != install.index) return;
  install.in_flight = false;
  if (impl_->learning) impl_->learning->on_chunk_installed(index, fx);
  impl_->settle(now_ms, fx);
}

void zab_peer::on_delivered(const log_records& records) {
  auto& epochs = impl_->self.epochs;
  for (const auto& record : records) {
    if (record.zxid <= epochs.last()) continue;
    const bool is_known = epochs.last_id() != 0 && epoch_of(epochs.last()) == epoch_of(record.zxid);
    const auto id = is_known ? epochs.last_id() : epoch_id_of(record);
    if (id != 0 || !epochs.empty()) epochs.append(record.zxid, id);
  }
}

void zab_peer::on_installed(zxid_t zxid, std::int64_t now_ms, effects& fx, epoch_chain epochs) {
  if (impl_->self.may_replace_import()) {
    impl_->self.log.forget_commits();
    impl_->facts.on_import_replaced();
    // The leader's checkpoint may be an import too, and that leader is not established yet.
    impl_->self.import_end = epochs.empty() ? zxid : 0;
  }
  impl_->self.epochs = std::move(epochs);
  impl_->self.last_write.reset();
  auto& install = impl_->self.install;
  assert_that(install.in_flight && install.last && zxid == install.zxid,
              "a checkpoint is put in place only when all of it was handed over",
              {{"installed", zxid}, {"under way", install.zxid}});
  install.in_flight = false;
  impl_->self.sums.clear();
  install.reset = impl_->self.log.reset(zxid, now_ms, fx);
  impl_->settle(now_ms, fx);
}

// ---- from the commit processor

void zab_peer::submit(std::vector<commit::prepared> list, std::int64_t now_ms, effects& fx) {
  if (impl_->leading) impl_->leading->submit(std::move(list), now_ms, fx);
  impl_->settle(now_ms, fx);
}

void zab_peer::forward(std::vector<commit::forwarded_request> list, std::int64_t now_ms, effects& fx) {
  if (impl_->learning) impl_->learning->forward(std::move(list), fx);
  impl_->settle(now_ms, fx);
}

bool zab_peer::hand_over(node_id to, std::int64_t now_ms, effects& fx) {
  const bool begun = impl_->leading && impl_->leading->hand_over(to, fx);
  impl_->settle(now_ms, fx);
  return begun;
}

void zab_peer::touched(std::vector<session_id> list) {
  if (impl_->learning) impl_->learning->touched(std::move(list));
}

void zab_peer::on_tree_sums(const std::vector<tree::tree_sum>& list, effects& fx) {
  impl_->self.sums.add(list);
  if (impl_->leading) impl_->leading->compare_trees(fx);
}

void zab_peer::on_resources(const health::node_health& measured) {
  auto& self = impl_->self;
  self.own_health = measured;
  self.own_health.disk_speed = impl_->disk_speed();
  if (measured.memory_limit_bytes == 0) return self.limit_unsynced(self.settings.max_unsynced_bytes);
  // A larger request is accepted only while the free memory holds several of its size.
  const auto least_request_bytes = std::max<std::size_t>(flow::mib, measured.memory_limit_bytes / 100);
  const auto bytes = flow::max_queue_bytes(measured.memory_free_bytes() + self.log.lag_bytes()) +
                     2 * std::min(self.settings.max_request_bytes, least_request_bytes);
  self.limit_unsynced(std::min(self.settings.max_unsynced_bytes, bytes));
}

bool zab_peer::has_batch_in_flight() const { return impl_->leading && impl_->leading->has_batch_in_flight(); }

void zab_peer::tick(std::int64_t now_ms, effects& fx) {
  auto& self = impl_->self;
  impl_->watch_state_store(now_ms);
  self.checkpoints.give_up(now_ms - 2 * self.settings.init_timeout_ms, fx);
  // A write that waits for space says nothing about the speed of the disk.
  self.disk.sample(now_ms, impl_->waits_for_space ? std::nullopt : self.log.oldest_pending_ms());
  self.own_health.disk_speed = impl_->disk_speed();
  if (impl_->leading) impl_->leading->tick(now_ms, fx);
  if (impl_->learning) impl_->learning->tick(now_ms, fx);
  impl_->mends.tick(now_ms, fx);
  impl_->watch_disk_space(now_ms, fx);
  if (impl_->rests_until_ms) impl_->maybe_look(now_ms, fx);
  impl_->settle(now_ms, fx);
}

// ---- for election and status

bool zab_peer::mending() const { return impl_->mends.under_way(); }
bool zab_peer::checkpoint_stalled() const { return impl_->self.checkpoint_stalled; }
bool zab_peer::lost() const { return impl_->self.lost(); }
voter_data zab_peer::data() const { return impl_->self.data(); }
std::optional<discovery_quorum> zab_peer::pending_discovery(std::int64_t now_ms) const {
  return impl_->leading ? impl_->leading->pending_discovery(now_ms) : std::nullopt;
}
std::vector<node_id> zab_peer::forks(std::int64_t now_ms) const { return impl_->introducing.forks(now_ms); }
std::vector<node_id> zab_peer::rivals() const {
  const auto& all = impl_->introducing.rivals();
  std::vector<node_id> ids;
  for (std::size_t id = 1; id < all.size(); ++id)
    if (all.test(id)) ids.push_back(static_cast<node_id>(id));
  return ids;
}
zxid_t zab_peer::last_logged() const { return impl_->self.log.last(); }
zxid_t zab_peer::committed() const { return impl_->self.log.committed(); }
zxid_t zab_peer::delivered() const { return impl_->self.log.delivered(); }
zxid_t zab_peer::commit_point() const { return std::min(delivered(), impl_->self.log.durable()); }
std::size_t zab_peer::log_memory_bytes() const { return impl_->self.log.memory_bytes(); }
const health::node_health& zab_peer::health() const { return impl_->self.own_health; }
std::uint64_t zab_peer::voters_free_memory_bytes() const { return impl_->self.voters_free_memory_bytes; }
const health::member_memories& zab_peer::memories() const { return impl_->self.memories; }
epoch_t zab_peer::accepted_epoch() const { return impl_->self.accepted_epoch; }
epoch_t zab_peer::current_epoch() const { return impl_->self.current_epoch; }
const epoch_chain& zab_peer::epochs() const { return impl_->self.epochs; }
bool zab_peer::is_migrating() const {
  const auto& now = members();
  const auto has_never_joined = [&](const member& one) { return now.identity.instances.of(one.id) == 0; };
  return impl_->self.migrated && now.version == 0 && std::ranges::any_of(now.members, has_never_joined);
}
commit::role zab_peer::role() const { return impl_->self.role; }
node_id zab_peer::leader() const { return impl_->self.leader; }
const membership& zab_peer::members() const { return impl_->self.ensemble(); }
bool zab_peer::is_bound(const node_instance& who) const { return impl_->self.members.is_bound(who); }
std::size_t zab_peer::learners() const { return impl_->leading ? impl_->leading->learners() : 0; }
std::size_t zab_peer::synced_followers() const { return impl_->leading ? impl_->leading->synced_followers() : 0; }
std::size_t zab_peer::synced_observers() const { return impl_->leading ? impl_->leading->synced_observers() : 0; }
std::size_t zab_peer::lagging_learners() const { return impl_->leading ? impl_->leading->lagging_learners() : 0; }
std::size_t zab_peer::pending() const { return impl_->leading ? impl_->leading->pending() : 0; }

}  // namespace troupe::zab
