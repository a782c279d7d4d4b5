#include "simulator/ensemble.hpp"

#include <algorithm>

#include "actors/broadcast_actor.hpp"
#include "actors/commit_actor.hpp"
#include "actors/status/status_actor.hpp"
#include "base/work.hpp"
#include "cluster/commit/tenants/heavy_hitters.hpp"
#include "cluster/health/memory_budget.hpp"
#include "cluster/members/member_lines.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/opening_plan.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/repair/healing.hpp"
#include "persistence/store/memory_file.hpp"
#include "schema/jute.hpp"
#include "server/node/core_settings.hpp"
#include "server/node/startup.hpp"
#include "server/node/system_environment.hpp"
#include "server/node/system_files.hpp"
#include "simulator/clients/users.hpp"
#include "simulator/node_start.hpp"

namespace troupe::sim {

using namespace actors;

namespace {

enum ensemble_code : std::uint64_t { code_turn = 1, code_start, code_end, code_role };

/// Turns of actors at one point of virtual time: a node that works without end never lets it pass.
constexpr std::uint64_t most_turns = 1'000'000;

/// A step may exceed its budget by its last item: a request or transaction of the workload with the replies that it
/// releases, or one read of the log. The end of a session may also cover every ephemeral, and the state of a subscription
/// every znode.
std::uint64_t work_of_last_item(const options& o, const tree::database& db) {
  return 140 + 12 * work_of_bytes(o.data_bytes) + 12 * db.ephemeral_count() + 2 * db.node_count();
}

/// A tick may report the busiest paths of two windows, and looks up each level of each path to see who may know it.
constexpr std::uint64_t deepest_path = 6;
constexpr std::uint64_t work_of_usage_report = 2 * commit::heavy_hitters::capacity * (deepest_path + 1);

/// Simulated tables keep no former state for those who read: what is read at once is told late.
class read_already final : public persistence::log_reading {
 public:
  explicit read_already(zab::zab_peer::log_read_result found) : found_(std::move(found)) {}
  zab::zab_peer::log_read_result finish() override { return std::move(found_); }

 private:
  zab::zab_peer::log_read_result found_;
};

class observed_flush final : public persistence::log_flush {
 public:
  observed_flush(node& n, observer& o, std::shared_ptr<persistence::log_flush> inner)
      : node_(n), observer_(o), inner_(std::move(inner)) {}
  void run() override {
    observer_.watching(node_, [&] { inner_->run(); });
  }

 private:
  node& node_;
  observer& observer_;
  std::shared_ptr<persistence::log_flush> inner_;
};

}  // namespace

const char* name_of(std::size_t part) {
  static constexpr const char* names[] = {"commit",         "broadcast",  "election",    "session tracker",
                                          "watch notifier", "resources",  "status",      "log writer",
                                          "checkpointer",   "log reader", "log flusher", "log syncer"};
  return names[std::min<std::size_t>(part, part_first_syncer)];
}

/// Tells the observer what is about to be written, and what is on disk.
class ensemble::observed_log final : public persistence::log_store,
                                     public persistence::flushes_in_background,
                                     public persistence::syncs_in_background {
 public:
  observed_log(node& n, ensemble& e, std::unique_ptr<persistence::log_store> inner)
      : node_(n), ensemble_(e), inner_(std::move(inner)) {}
  zab::log_state state() const override { return inner_->state(); }
  zxid_t unfinished_install() const override { return inner_->unfinished_install(); }
  void write(std::span<const zab::persist_op> ops) override {
    watch().on_writing(node_, ops);
    if (flushing_) ensemble_.world_.count("write during a flush");
    auto truncates = [](auto& op) { return std::holds_alternative<zab::truncate_after>(op); };
    if (ensemble_.on_truncating && std::any_of(ops.begin(), ops.end(), truncates)) ensemble_.on_truncating(node_.id);
    watch().watching(node_, [&] { inner_->write(ops); });
    watch().on_written(node_);
    node_.busy_until_us = ensemble_.world_.now_us() + node_.busy_after_write_us;
  }
  zab::zab_peer::log_read_result read(zxid_t after, std::size_t max_bytes) override {
    return watch().watching(node_, [&] { return inner_->read(after, max_bytes); });
  }
  std::unique_ptr<persistence::log_reading> begin_read(zxid_t after, std::size_t max_bytes) override {
    const auto begun = watch().watching(node_, [&] { return inner_->begin_read(after, max_bytes); });
    if (!begun) return nullptr;
    return std::make_unique<read_already>(watch().watching(node_, [&] { return begun->finish(); }));
  }
  zab::zab_peer::found_records find(std::span<const zxid_t> zxids, std::size_t max_bytes) override {
    return watch().watching(node_, [&] { return inner_->find(zxids, max_bytes); });
  }
  void trim(zxid_t upto) override {
    watch().watching(node_, [&] { inner_->trim(upto); });
  }
  zxid_t last_but(std::size_t records, std::size_t bytes) const override { return inner_->last_but(records, bytes); }
  bool trim_pending() const override { return inner_->trim_pending(); }
  std::size_t size_bytes() const override { return inner_->size_bytes(); }
  std::size_t reusable_bytes() const override { return inner_->reusable_bytes(); }
  std::optional<std::string> compact() override {
    return watch().watching(node_, [&] { return inner_->compact(); });
  }

  std::shared_ptr<persistence::log_flush> begin_flush(when wanted) override {
    auto begun = watch().watching(node_, [&] { return background().begin_flush(wanted); });
    if (!begun) return nullptr;
    flushing_ = true;
    return std::make_shared<observed_flush>(node_, watch(), std::move(begun));
  }
  void end_flush() override {
    flushing_ = false;
    watch().watching(node_, [&] { background().end_flush(); });
  }

  sync_job begin_write(std::span<const zab::persist_op> ops, std::size_t lane) override {
    watch().on_writing(node_, ops);
    auto sync = watch().watching(node_, [&] { return syncs().begin_write(ops, lane); });
    if (!sync) return nullptr;
    watch().on_unsynced(node_, lane);
    node_.busy_until_us = ensemble_.world_.now_us() + node_.busy_after_write_us;
    return [&n = node_, &all = ensemble_, sync = std::move(sync)] { all.observer_of(n).watching(n, sync); };
  }
  void end_write(std::size_t lane) override {
    watch().on_synced(node_, lane);  // First, because a crash while the high-water mark is raised leaves the write.
    watch().watching(node_, [&] { syncs().end_write(lane); });
  }

 private:
  /// A running node gets another observer when it joins a stray.
  observer& watch() const { return ensemble_.observer_of(node_); }
  flushes_in_background& background() { return dynamic_cast<flushes_in_background&>(*inner_); }
  syncs_in_background& syncs() { return dynamic_cast<syncs_in_background&>(*inner_); }

  bool flushing_ = false;
  node& node_;
  ensemble& ensemble_;
  std::unique_ptr<persistence::log_store> inner_;
};

class ensemble::observed_state final : public persistence::state_store {
 public:
  observed_state(node& n, ensemble& e, std::unique_ptr<persistence::state_store> inner)
      : node_(n), ensemble_(e), inner_(std::move(inner)) {}
  zxid_t zxid() const override { return inner_->zxid(); }
  void write(const tree::state_delta& d) override {
    if (!d.partial) watch().on_checkpoint(node_, d.zxid, false);
    watch().watching(node_, [&] { inner_->write(d); });
  }
  bool make_room_for(const tree::state_delta& part, std::size_t free_memory_bytes) override {
    return watch().watching(node_, [&] { return inner_->make_room_for(part, free_memory_bytes); });
  }
  std::unique_ptr<tree::database> load() override {
    return watch().watching(node_, [&] { return inner_->load(); });
  }
  zab::snap_chunk read_chunk(std::uint32_t index, std::size_t max_bytes) override {
    return watch().watching(node_, [&] { return inner_->read_chunk(index, max_bytes); });
  }
  bool install_chunk(const zab::snap_chunk& c) override {
    node_.copying = !c.last;
    if (c.last) watch().on_checkpoint(node_, c.zxid, true);
    return watch().watching(node_, [&] { return inner_->install_chunk(c); });
  }
  std::size_t scrub(std::size_t max_bytes) override {
    return watch().watching(node_, [&] { return inner_->scrub(max_bytes); });
  }
  void abandon_install() override { inner_->abandon_install(); }
  std::size_t size_bytes() const override { return inner_->size_bytes(); }
  std::size_t reusable_bytes() const override { return inner_->reusable_bytes(); }
  std::optional<std::string> compact() override {
    return watch().watching(node_, [&] { return inner_->compact(); });
  }

 private:
  observer& watch() const { return ensemble_.observer_of(node_); }

  node& node_;
  ensemble& ensemble_;
  std::unique_ptr<persistence::state_store> inner_;
};

namespace {

constexpr std::uint64_t min_free_bytes = 64 << 10;

/// A node's monotonic clock.
std::int64_t clock_us(const world& w, const node& n) {
  return n.frozen_us.value_or(n.clock_offset_us + w.now_us() + w.now_us() / 1000 * n.drift_permille);
}

/// The product's defaults, scaled down. The log is retained without a limit, so only the disk budget trims it.
void scale_disk_limits(node_config& c, std::uint64_t unit_bytes) {
  const node_config defaults;
  c.disk_unit_bytes = unit_bytes;
  c.min_free_bytes = defaults.min_free_bytes / defaults.disk_unit_bytes * unit_bytes;
  c.snapshot_distance_bytes = 16 * unit_bytes;
  c.log_retain = defaults.log_retain;
  c.log_retain_bytes = defaults.log_retain_bytes;
  c.sets_log_retain_bytes = true;
  c.memory_bytes = std::size_t{1} << 30;  // A real node always knows its memory.
  // The values that fill such a disk are larger than those of the seed's clients.
  c.max_request_bytes = defaults.max_request_bytes;
  c.step_work = defaults.step_work;
}

/// Little in memory and little at a time, so that the log is read and connections wait for each other.
watch::subscription_limits subscription_limits_of(const options& o) {
  watch::subscription_limits l;
  if (o.subscription_bytes) l.recent_bytes = l.pace_bytes = l.turn_bytes = l.batch_bytes = o.subscription_bytes;
  if (o.step_work != 0) {
    l.steps_before_burst = o.step_work % 3;
    l.outbox_pace_bytes = 10 * o.step_work;
  }
  return l;
}

}  // namespace

class ensemble::virtual_environment final : public environment, public data_files {
 public:
  virtual_environment(world& w, ensemble& e, node& n, zab::membership listed)
      : world_(w),
        ensemble_(e),
        node_(n),
        directory_(small_storage(n.id).directory, n.on_disk.medium()),
        files_(small_storage(n.id).directory, std::move(listed), n.on_disk.medium()) {}
  std::int64_t monotonic_us() const override { return clock_us(world_, node_); }
  std::int64_t wall_ms() const override { return wall_start_ms + node_.wall_offset_ms + world_.now_ms(); }
  health::volumes volumes() const override {
    if (node_.nearly_full) return health::volumes::single(min_free_bytes / 8);
    const auto all = node_.on_disk.volumes();
    if (all.data.free_bytes < min_free_bytes)
      world_.count(world_.set.disk_full ? "disk low on space" : "disk filled by its node");
    return all;
  }
  std::unique_ptr<persistence::file> open_scratch_file() override {
    world_.count("checkpoint spooled");
    return std::make_unique<persistence::memory_file>();
  }
  std::uint64_t random_number() const override {
    return static_cast<std::uint64_t>(world_.now_us()) << 8 | node_.id;  // unique within a seed
  }
  void store_level(level_t level) override {
    watch().watching(node_, [&] { files_.store_level(level); });
  }
  void request_resync() override {
    watch().watching(node_, [&] { files_.request_resync(); });
  }
  void store_members(const zab::membership& now) override {
    watch().watching(node_, [&] { files_.store_members(now); });
  }
  zab::history_identity inherited_history() const override { return directory_.inherited_history(); }
  std::uint8_t wanted_voters() const override { return directory_.wanted_voters(); }
  void store_first_epoch(zab::instance_id instance) override {
    const bool copied = *persistence::read_directory(small_storage(node_.id).directory, node_.on_disk.medium()).is_copy;
    watch().watching(node_, [&] { files_.store_first_epoch(instance); });
    if (copied) world_.count("older copy up to date");
  }
  void store_reached(const std::vector<zab::reach>& all) override {
    watch().watching(node_, [&] { files_.store_reached(all); });
  }
  void store_memories(const std::vector<health::member_memory>& all) override {
    watch().watching(node_, [&] { files_.store_memories(all); });
  }
  void store_listed_fingerprint(const std::string& text) override {
    watch().watching(node_, [&] { files_.store_listed_fingerprint(text); });
  }
  std::optional<std::string> listed_fingerprint() const override { return directory_.listed_fingerprint(); }
  void store_commit_point(zxid_t zxid) override {
    persistence::commit_point_writer writer(small_storage(node_.id).directory, node_.on_disk.medium());
    watch().watching(node_, [&] { writer.write(zxid); });
  }
  bool take_checkpoint_request() override { return false; }
  void store_damage(persistence::damage what) override { files_.store_damage(what); }
  std::string discard_stores() override { return files_.discard_stores(); }

 private:
  observer& watch() const { return ensemble_.observer_of(node_); }

  world& world_;
  ensemble& ensemble_;
  node& node_;
  system_environment directory_;  ///< for what a node reads from its data directory
  system_files files_;
};

ensemble::ensemble(stage& s, world& w)
    : stage_(s),
      world_(w),
      membership_([&] {
        zab::membership m;
        auto& o = w.set;
        for (int i = 1; i <= o.voters + o.observers; ++i) {
          auto& one = m.members.emplace_back(member_of(static_cast<node_id>(i)));
          one.observer = i > o.voters;
          if (i == o.voters) one.weight = o.last_weight;
        }
        return m;
      }()),
      chance_(w.chance_of("timers of nodes")),
      turn_chance_(w.chance_of("turns")),
      disk_chance_(w.chance_of("disk times")),
      slow_chance_(w.chance_of("slow-sync")),
      release_chance_(w.chance_of("upgrade")) {
  auto drift = w.chance_of("drift");
  const auto machines = static_cast<node_id>(w.set.voters + w.set.observers + (w.set.operate ? w.set.spares : 0));
  for (node_id id = 1; id <= machines; ++id) {
    ids_.push_back(id);
    auto& n = *(nodes_[id] = std::make_unique<node>(id, world_));
    n.host = member_of(id).address.host;
    n.in_service = membership_.find(id) != nullptr;
    if (n.in_service) n.file.members = membership_.members;
    if (auto kib = world_.set.small_disk) n.on_disk.resize(static_cast<std::uint64_t>(kib) << 10);
    n.clock_offset_us = chance_.between(0, 1'000'000'000);
    if (world_.set.drift_percent) n.drift_permille = drift.between<int>(-10, 10) * world_.set.drift_percent;
    if (n.drift_permille) world_.count("clock that drifts");
  }
  observers_.emplace_back(w, membership_, ids_);
  if (world_.set.upgrade) {
    upgraded_ = false;
    for (auto& [id, n] : nodes_) n->release = base_level;
  }
  network::receiver r;
  r.up = [this](node_id id) { return at(id).up; };
  r.paused = [this](node_id id) { return at(id).paused; };
  r.shake_hands = [this](node_id a, node_id b) { return shake_hands(at(a), at(b)); };
  r.frame = [this](node_id to, node_id from, msg::channel what, const shared_bytes& body) {
    when_awake(to, from, [this, to, from, what, body] {
      if (what == msg::channel::backup) return on_backup_frame(to, from, body);
      if (what == msg::channel::zab && at(to).role == commit::role::leading)
        observer_of(at(to)).on_receive(at(to), from, zab::decode_message(body));
      if (what == msg::channel::zab) record_introduction(at(to), from, body);
      msg::peer_frames frames;
      frames.list.push_back({from, what, body});
      if (what == msg::channel::election)
        at(to).inboxes.election.send(std::move(frames));
      else if (what == msg::channel::status)
        at(to).inboxes.status.send(std::move(frames));
      else
        at(to).inboxes.broadcast.send(std::move(frames));
    });
  };
  r.link = [this](node_id to, node_id from, bool up) {
    when_awake(to, from, [this, to, from, up] {
      if (up) at(to).port->on_connected(from);
      if (!up) at(to).port->rules().on_connection_lost(from, 0, world_.now_ms());
      if (!up) observer_of(at(to)).on_parted(at(to), from);
      if (up) at(to).stats->contacts.set_handshake(from, at(from).release, {});
      at(to).inboxes.election.send(msg::link_state{from, up});
      at(to).inboxes.broadcast.send(msg::link_state{from, up});
      at(to).inboxes.commit.send(msg::peer_release{from, up, {at(from).release}});
    });
  };
  network_ = std::make_unique<network>(world_, ids_, std::move(r));
  ports::node_side p;
  p.up = [this](node_id id) { return at(id).up && (clients_reach_strays || !is_stray(id)); };
  p.when_awake = [this](node_id id, std::function<void()> f) { when_awake(id, 0, std::move(f)); };
  p.requests = [this](node_id id, std::shared_ptr<request_batch> b) {
    at(id).inboxes.commit.send(boxed<request_batch>{std::move(b)});
  };
  p.heard = [this](node_id id, session_id s) { observer_of(at(id)).on_heard(at(id), s); };
  p.answers = [this](node_id id) { observer_of(at(id)).on_answer(at(id)); };
  p.drained = [this](node_id id, conn_id conn) { at(id).inboxes.notifier.send(msg::drained{conn}); };
  p.uses_memory = [this](node_id id, msg::memory_used change) { at(id).inboxes.resources.send(change); };
  ports_ = std::make_unique<ports>(world_, std::move(p));
}

ensemble::~ensemble() {
  for (auto& [id, n] : nodes_)
    if (n->up) {
      n->on_disk.process_crash();
      take_down(*n);
    }
}

void ensemble::when_awake(node_id id, node_id link, std::function<void()> f) {
  auto& n = at(id);
  if (!n.up) return;
  if (n.paused || n.parked.contains(link))
    n.parked[link].push_back(std::move(f));
  else
    f();
}

void ensemble::wake(node& n, node_id link) {
  auto it = n.parked.find(link);
  if (n.paused || it == n.parked.end()) return;
  auto list = std::move(it->second);
  n.parked.erase(it);
  for (auto& f : list) f();
}

node_config ensemble::config_of(node_id id) const {
  auto& o = world_.set;
  node_config c;
  c.id = id;
  c.data_dir = small_storage(id).directory;
  const auto& file = nodes_.at(id)->file;
  for (auto& m : file.members) {
    c.members.push_back({m.id, m.address, m.observer, m.weight, m.group});
    if (m.id == id) c.peer_address = m.address;
  }
  if (!file.ensemble.empty()) c.ensemble = file.ensemble;
  c.auto_bootstrap = file.auto_bootstrap;
  c.members_from_file = file.members_from_file;
  // Only the wait before a bootstrap depends on it here. Without an operator no file is stale, and the seed is short.
  // The spares after an online recovery need the wait too, because they may be all the voters in their files.
  const bool gets_spares = o.scenario.last == ending::lost_quorum && current_ != 0;
  c.link_timeout_ms = o.operate != 0 || gets_spares ? o.link_timeout_ms : 0;
  c.tick_ms = o.tick_ms, c.ping_interval_ms = o.ping_interval_ms;
  c.min_session_timeout_ms = o.min_session_timeout_ms, c.max_session_timeout_ms = o.max_session_timeout_ms;
  c.sync_timeout_ms = o.sync_timeout_ms, c.init_timeout_ms = o.init_timeout_ms;
  c.answer_timeout_ms = o.answer_timeout_ms, c.gather_timeout_ms = o.gather_timeout_ms;
  c.election_finalize_ms = o.election_finalize_ms;
  c.snapshot_distance = o.snapshot_distance, c.log_retain = o.log_retain, c.trim_step = 4;
  c.snapshot_distance_bytes = o.snapshot_distance_bytes, c.log_retain_bytes = o.log_retain_bytes;
  c.max_request_bytes = o.max_request_bytes;
  c.window_bytes = o.window_bytes, c.chunk_bytes = o.chunk_bytes, c.max_counter = o.max_counter;
  c.min_free_bytes = min_free_bytes;
  c.slow_disk_ms = o.sync_timeout_ms / 10;
  if (o.overlaps_batches) c.slow_sync_us = 0;  // No virtual time passes within a write.
  if (o.leader_priorities) c.leader_priority = id % 3;
  c.max_unsynced_bytes = o.max_unsynced_bytes;
  if (o.small_memory != 0) {
    const auto least_bytes = static_cast<std::size_t>(o.small_memory) << 10;
    const auto room_bytes = least_bytes + least_bytes * (id % 3U) / 2;
    c.memory_bytes =
        (health::memory_budget::least_overhead_bytes + room_bytes) * 100 / health::memory_budget::limit_percent;
  }
  if (file.memory_bytes != 0) c.memory_bytes = file.memory_bytes;
  c.scrub_bytes = 4096;  // a whole log takes some seconds
  c.enforces_quotas = o.enforces_quotas;
  c.linearizable_reads = o.linearizable_reads;
  c.local_sessions = o.local_sessions;
  c.read_only_mode = o.read_only_mode;
  c.super_digest = super_digest(o);
  if (o.sasl) c.sasl_users = sasl_users_file();
  c.container_check_interval_ms = sweep_interval_ms;  // By default, an empty container would outlast the run.
  if (o.closing_bytes != 0) c.closing_bytes = o.closing_bytes;
  if (o.step_work != 0) c.step_work = o.step_work;
  c.write_window_bytes = o.write_window_bytes;
  if (o.requests_per_second != 0) c.limits = {{.tenant = "ip:127.0.0.0/8", .requests = o.requests_per_second}};
  if (file.disk_unit_bytes != 0) scale_disk_limits(c, file.disk_unit_bytes);
  c.known_level = nodes_.at(id)->release;
  return c;
}

/// An operator installs this release on one node after the other, and now and then the former one again: until all have
/// this one, nobody can have raised the level. The release before is this code with `base_level` as its highest level.
void ensemble::choose_release(node& n) {
  n.release = upgraded_ || release_chance_.between(1, 100) <= world_.set.upgrade ? known_level : base_level;
  if (!upgraded_) n.release = n.installed_release.value_or(n.release);
  if (upgraded_) return;
  world_.count(n.release == known_level ? "start of this release" : "start of the release before");
  upgraded_ = std::all_of(nodes_.begin(), nodes_.end(), [](auto& o) { return o.second->release == known_level; });
}

void ensemble::start(node_id id) {
  auto& n = at(id);
  if (n.up || n.refused || n.forsaken || !n.in_service) return;
  choose_release(n);
  const auto file = config_of(id);
  auto& files = n.on_disk.medium();
  start_plan plan;
  persistence::storage opened;
  auto errors = n.on_disk.errors();
  try {
    persistence::adopt_next_data(file.data_dir, files);
    plan = prepare_start(world_, n.on_disk, file);
    opened = open_storage(n.on_disk, shrunk(plan.storage));
  } catch (const persistence::lone_voter_refusal& e) {
    return correct_lone_file(n, e.what());
  } catch (const crashed&) {
    world_.trace([&] { return "node " + std::to_string(id) + " is down again before it has started"; });
    world_.count("crash in recovery");
    observer_of(n).on_crash(n, n.on_disk.down_by() == sim::crash::power);
    return;
  } catch (const persistence::storage_error& e) {
    if (fails_to_start(n, errors, e.what())) return;
    world_.trace([&] { return "node " + std::to_string(id) + " refuses to start: " + e.what(); });
    world_.count("refused to start");
    if (!n.file.ensemble.empty()) return;  // The operator has broken the file, and the data is intact.
    observer_of(n).on_refusal(n, e.what());
    n.refused = true;
    return;
  }
  if (!opened.healing.empty()) {
    world_.count(opened.damaged.empty() ? "damage healed at start" : "damaged records wanted");
    world_.trace([&] { return "node " + std::to_string(id) + " heals: " + opened.healing; });
  }
  const bool awaits_data = opened.lost || persistence::was_given_up(file.data_dir / "damaged", files);
  if (auto s = opened.log->state(); awaits_data && s.last == 0 && s.accepted_epoch == 0) {
    on_emptied(n);
  }
  observer_of(n).on_boot(n, *opened.log, opened.state->zxid());
  ++n.boot;
  n.tree_released = false;
  n.up = true, n.paused = n.stalled = false;
  n.dying.clear(), n.parked.clear(), n.copying = false;
  n.role = commit::role::looking, n.epoch = 0;
  world_.note(code_start, id, n.boot);
  world_.count("node start");
  world_.trace([&] { return "node " + std::to_string(id) + " starts"; });
  auto& config = plan.config;
  auto links = links_of(file, config, opened, files);
  if (links.fresh) config.fenced_by = 0;
  links.timeout_ms = world_.set.link_timeout_ms;
  links.secret = n.file.peer_secret;
  n.port.emplace(std::move(links), file, [this, id] { return config_of(id); }, n.host, world_.now_ms());
  n.decides_alone = plan.storage.decides_alone;
  n.started_ms = clock_us(world_, n) / 1000;
  n.has_met_ensemble = false;
  make_actors(n, config, std::move(opened));
  network_->node_started(id);
}

/// A former voter refuses a file that lets it decide alone. Its operator corrects the file for the next start.
void ensemble::correct_lone_file(node& n, const std::string& why) {
  world_.trace([&] { return "node " + std::to_string(n.id) + " refuses to start: " + why; });
  world_.count("refused to start alone");
  n.file.members = membership_.members;
  if (!membership_.find(n.id)) n.file.members.push_back(member_of(n.id));
}

/// Its disk failed while it recovered: whoever looks after it starts it again, the data are as good as they were.
bool ensemble::fails_to_start(node& n, std::uint64_t errors_before, const std::string& why) {
  if (n.on_disk.errors() == errors_before) return false;
  world_.trace([&] { return "node " + std::to_string(n.id) + " fails to start: " + why; });
  world_.count("error of the disk in recovery");
  return true;
}

void ensemble::make_actors(node& n, const node_config& config, persistence::storage storage) {
  auto& system = stage_.actors();
  auto env = std::make_unique<virtual_environment>(world_, *this, n, addresses_in_file(config_of(n.id), config));
  data_files& files = *env;
  n.env = std::move(env);
  n.stats = std::make_unique<node_stats>();
  n.report_certificate();
  n.instance = storage.instance;
  n.step_work = config.step_work;
  storage.log = std::make_unique<observed_log>(n, *this, std::move(storage.log));
  storage.state = std::make_unique<observed_state>(n, *this, std::move(storage.state));
  n.log = storage.log.get();
  auto& all = n.inboxes;
  all = spawn_core(system, config, storage,
                   {.subscriptions = subscription_limits_of(world_.set), .pool = pool_sizes_of(world_.set)}, *n.env,
                   files, *n.stats);
  const auto port = [&](void (ensemble::*handle)(node&, const envelope&)) {
    return system.spawn<port_actor>([this, &n, handle](const envelope& m) { (this->*handle)(n, m); });
  };
  all.supervisor = supervisor_inbox(port(&ensemble::from_node));
  all.gateways.emplace_back(port(&ensemble::from_node));
  all.links = links_inbox(port(&ensemble::to_links));
  n.checker = std::make_shared<virtual_restart_checker>(*this, n.id);
  all.status = spawn<status_actor>(system, nullptr, status_settings_of(config), *n.env, *n.stats, status::deployment{},
                                   listed_members_of(config_of(n.id)), n.checker);
  status_actor::connect(all.status, {all.supervisor, all.links, all.commit, all.log_writer});
  connect_core(all);

  std::vector<io::inbox<>> of_part{all.commit,       all.broadcast,  all.election,   all.tracker,
                                   all.notifier,     all.resources,  all.status,     all.log_writer,
                                   all.checkpointer, all.log_reader, all.log_flusher};
  of_part.insert(of_part.end(), all.log_syncers.begin(), all.log_syncers.end());
  for (std::size_t i = 0; i < parts; ++i) {
    n.seats[i] = {of_part[i].actor(), nullptr, n.id, i};
    stage_.add(n.seats[i]);
  }
  n.processor = &dynamic_cast<commit_actor&>(*caf::actor_cast<caf::abstract_actor*>(all.commit.actor())).machine();
  n.zab = &dynamic_cast<broadcast_actor&>(*caf::actor_cast<caf::abstract_actor*>(all.broadcast.actor())).machine();
  observer_of(n).compare_tree(n);

  auto& o = world_.set;
  for (auto p : {part_election, part_broadcast}) subscribe_tick(n.id, p, o.zab_tick_ms, n.boot);
  subscribe_tick(n.id, part_commit, o.session_tick_ms, n.boot);
  for (auto p : {part_log, part_state, part_notifier, part_resources}) subscribe_tick(n.id, p, 300, n.boot);
}

void ensemble::subscribe_tick(node_id id, std::size_t part, std::int64_t period_ms, std::uint64_t boot) {
  world_.after(chance_.between(1, period_ms * 1000), [=, this] {
    auto& n = at(id);
    if (!n.up || n.boot != boot) return;
    if (!n.paused) io::inbox<msg::tick>(n.seats[part].who).send(msg::tick{n.env->monotonic_ms()});
    subscribe_tick(id, part, period_ms, boot);
  });
}

void ensemble::crash(node_id id, bool power) {
  auto& n = at(id);
  if (!n.up) return;
  world_.trace([&] { return "node " + std::to_string(id) + (power ? " loses its power" : " is killed"); });
  world_.count(power ? "power cut" : "kill -9");
  if (!n.on_disk.down()) power ? n.on_disk.power_cut() : n.on_disk.process_crash();
  observer_of(n).on_crash(n, power);
  take_down(n);
}

void ensemble::stop(node_id id) {
  auto& n = at(id);
  if (!n.up) return;
  world_.trace([&] { return "node " + std::to_string(id) + " is stopped"; });
  n.on_disk.heal();  // what is armed would hit where stores are closed, which asks nothing of the disk that matters
  const auto applied = n.processor->database().zxid();
  take_down(n);
  if (on_stopped && n.dying.empty()) on_stopped(id, applied);
}

void ensemble::take_down(node& n) {
  world_.note(code_end, n.id, n.boot);
  n.up = false;
  n.processor = nullptr, n.zab = nullptr, n.log = nullptr;
  std::erase_if(ready_, [&](seat* s) { return s->node == n.id; });
  for (auto& s : n.seats) stage_.remove(s);
  for (auto port : {n.inboxes.supervisor.actor(), n.inboxes.links.actor(), n.inboxes.gateways.front().actor()})
    stage_.forget(port);
  n.inboxes = {};
  n.parked.clear();
  n.role = commit::role::looking;
  network_->node_ended(n.id);
  ports_->node_ended(n.id);
}

bool ensemble::freeze_clock(node_id id, std::int64_t ms) {
  auto& n = at(id);
  if (n.frozen_us) return false;
  n.frozen_us = clock_us(world_, n);
  world_.trace([&] { return "the clock of node " + std::to_string(id) + " stands for " + std::to_string(ms) + " ms"; });
  world_.after(ms * 1000, [this, &n] {
    auto stood_at = *std::exchange(n.frozen_us, std::nullopt);
    n.clock_offset_us -= clock_us(world_, n) - stood_at;
  });
  return true;
}

bool ensemble::pause(node_id id, std::int64_t ms, std::int64_t links_late_us) {
  auto& n = at(id);
  if (!n.up || n.paused) return false;
  n.paused = true;
  world_.trace([&] { return "node " + std::to_string(id) + " is stopped for " + std::to_string(ms) + " ms"; });
  network_->node_paused(id);
  world_.after(ms * 1000, [this, id, boot = n.boot, links_late_us] {
    auto& m = at(id);
    if (!m.up || m.boot != boot) return;
    m.paused = false, m.turned_us = world_.now_us();
    world_.trace([&] { return "node " + std::to_string(id) + " goes on"; });
    // Its sockets are read by threads of their own, in any order.
    for (auto& [link, list] : m.parked)
      world_.after(chance_.between(0, 5000) + (link ? links_late_us : 0), [this, id, boot, link = link] {
        if (at(id).up && at(id).boot == boot) wake(at(id), link);
      });
    for (std::size_t p = 0; p < parts; ++p)
      if (m.seats[p].job && std::find(ready_.begin(), ready_.end(), &m.seats[p]) == ready_.end())
        ready_.push_back(&m.seats[p]);
  });
  return true;
}

bool ensemble::stall(node_id id, std::int64_t ms) {
  auto& n = at(id);
  if (!n.up || n.stalled) return false;
  n.stalled = true;
  world_.after(ms * 1000, [this, id, boot = n.boot] {
    if (at(id).boot == boot) resume_disk(id);
  });
  return true;
}

void ensemble::resume_disk(node_id id) {
  auto& n = at(id);
  if (!n.up) return;
  n.stalled = false;
  for (std::size_t p = part_log; p < parts; ++p)
    if (n.seats[p].job && std::ranges::count(ready_, &n.seats[p]) == 0) ready_.push_back(&n.seats[p]);
}

void ensemble::resume_checkpoint(node_id id) {
  at(id).checkpoint_hangs = false;
  if (!at(id).stalled) resume_disk(id);
}

void ensemble::reload(node_id id) {
  if (!at(id).up) return;
  at(id).inboxes.broadcast.send(listed_members_of(config_of(id)));
  at(id).inboxes.commit.send(listed_members_of(config_of(id)));
  at(id).inboxes.status.send(listed_members_of(config_of(id)));
  if (at(id).checker) at(id).checker->on_reload();
}

void ensemble::wipe(node_id id) {
  auto& n = at(id);
  if (n.up) crash(id, false);
  n.on_disk.wipe();
  n.refused = false;
  ++n.boot;  // what its last process still had to note concerns the old disk
  on_emptied(n);
  world_.count("wiped");
  world_.trace([&] { return "node " + std::to_string(id) + " is wiped"; });
}

/// A node without data belongs to the ensemble that counts, whatever it belonged to before.
void ensemble::on_emptied(node& n) {
  n.damaged = false;
  n.instance = 0;
  n.lineage = current_;
  watch().on_wipe(n.id);
}

void ensemble::take_copy(node_id id) {
  at(id).copy = at(id).on_disk.backup();
  observer_of(at(id)).on_copy(id);
  world_.trace([&] { return "the files of node " + std::to_string(id) + " are copied"; });
}

void ensemble::put_copy_back(node_id id) {
  auto& n = at(id);
  if (n.up) crash(id, false);
  n.on_disk.restore(std::exchange(n.copy, nullptr));
  n.refused = n.damaged = false;
  n.instance = 0;
  observer_of(n).on_copy_put_back(id);
  world_.trace([&] { return "node " + std::to_string(id) + " has its older files again"; });
}

// ---- what leaves a node

bool ensemble::shake_hands(node& a, node& b) {
  if (isolated_.contains(a.id) != isolated_.contains(b.id)) return false;
  bool linked = false;
  try {
    linked = peer_port::connect(*a.port, *b.port, world_.now_ms());
  } catch (const crashed&) {  // while it wrote the mark of a recovered ensemble
  } catch (const persistence::storage_error&) {
  }
  for (auto* n : {&a, &b})
    if (n->port->failed()) crash(n->id, n->on_disk.down() && n->on_disk.down_by() == sim::crash::power);
  for (auto* n : {&a, &b})
    if (n->up) pass_on_news(*n);
  return linked;
}

void ensemble::pass_on_news(node& n) {
  const auto news = n.port->take_news();
  for (const auto& [peer, said] : news.mismatches) n.stats->contacts.set_problem(peer, said.error, said.cause);
  if (news.fenced) {
    world_.count("node fenced");
    if (belongs(n.id))
      world_.breach("old_site_fenced", "node " + std::to_string(n.id) + " is fenced without a recovery");
    crash(n.id, false);
    world_.after(1000, [this, id = n.id] { start(id); });
    return;
  }
  if (!news.joined_history) return;
  for (const auto other : ids_) {
    if (other == n.id) continue;
    network_->drop_link(n.id, other);
    network_->break_link(n.id, other);  // also one that is not up yet
  }
  n.inboxes.broadcast.send(msg::joined_history{});
}

void ensemble::to_links(node& n, const envelope& m) {
  if (!n.up) return;
  if (auto* members = m.get_if<msg::members>()) {
    for (const auto replaced : n.port->on_members(members->now, world_.now_ms())) network_->break_link(n.id, replaced);
    note_retired_instances(members->now);
    n.members_logged = n.zab->last_logged();
  }
  if (auto* raised = m.get_if<msg::ensemble_level>()) n.port->rules().on_level(raised->level);
  if (m.get_if<msg::has_data>()) n.port->rules().on_data();
  from_node(n, m);
}

void ensemble::send_report(const node& n, const shared_bytes& body) {
  for (const auto to : ids_)
    if (to != n.id) network_->send(n.id, to, msg::channel::status, body);
}

void ensemble::from_node(node& n, const envelope& m) {
  if (!n.up) return;
  if (auto* out = m.get_if<msg::peer_send>()) {
    for (auto& f : out->frames) {
      if (f.what == msg::channel::status) {
        send_report(n, f.body);
        continue;
      }
      if (f.what == msg::channel::zab) {
        auto m = zab::decode_message(f.body.aligned() ? f.body : shared_bytes::copy_of(f.body.view()));
        check_apart(n, at(f.to), m);
        observer_of(n).on_send(n, f.to, m);
        if (m.epoch == 0 && std::holds_alternative<zab::ping>(m.body)) gathers(n);
      }
      if (f.what == msg::channel::election && world_.tracing()) {
        auto v = zab::decode_notification(shared_bytes::copy_of(f.body.view()));
        world_.trace([&] {
          return "vote " + std::to_string(n.id) + "->" + std::to_string(f.to) + " state " +
                 std::to_string(static_cast<int>(v.state)) + " leader " + std::to_string(v.leader) + " round " +
                 std::to_string(v.round) + " epoch " + std::to_string(v.epoch) + " zxid " + std::to_string(v.zxid);
        });
      }
      network_->send(n.id, f.to, f.what, f.body.aligned() ? f.body : shared_bytes::copy_of(f.body.view()));
    }
  } else if (auto* drop = m.get_if<msg::drop_link>()) {
    observer_of(n).on_parted(n, drop->peer);
    network_->drop_link(n.id, drop->peer);
  } else if (auto* d = m.get_if<delivery_batch>()) {
    ports_->deliver(n.id, *d);
  } else if (auto* changes = m.get_if<msg::throttled>()) {
    for (const auto& change : changes->list) ports_->on_delayed(change);
  } else if (auto* free = m.get_if<msg::free_memory>()) {
    ports_->on_pool(n.id, *free);
  } else if (auto* f = m.get_if<msg::fatal>()) {
    on_fatal(n, *f);
  } else if (auto* members = m.get_if<msg::members>()) {
    n.decides_alone = members->now.quorum({n.id});
    follow_members(n);
  } else if (auto* r = m.get_if<msg::role>()) {
    if (n.role == r->what.role && n.epoch == r->what.epoch) return;  // several ports hear of it
    n.role = r->what.role, n.epoch = r->what.epoch, n.turned_us = world_.now_us();
    world_.note(code_role, n.id, static_cast<std::uint64_t>(n.role), n.epoch);
    world_.trace([&] {
      static const char* roles[] = {"looks", "follows", "leads"};
      return "node " + std::to_string(n.id) + " " + roles[static_cast<int>(n.role)] + ", epoch " +
             std::to_string(n.epoch);
    });
    world_.count("role changed");
    if (n.role == commit::role::leading) world_.count("leader established");
    n.port->rules().dials().on_role(n.role != commit::role::looking, world_.now_ms());
    // In fence_check.cpp the old nodes have a quorum, which serves in a partition or beside a drill.
    // A restore keeps its node paused until the old nodes have their orders, and they may elect a leader until then.
    const auto runs_new_data = [this](node_id id) {
      const bool awaits_data = is_replacing && at(id).on_disk.durable().state().last == 0;
      return at(id).up && belongs(id) && !awaits_data;
    };
    if (n.lineage < current_ && n.role != commit::role::looking && world_.times("service after a recovery") == 0 &&
        std::ranges::any_of(ids_, runs_new_data))
      world_.breach("ensembles_apart", "node " + std::to_string(n.id) + " serves with data from before the recovery");
    if (is_retired(n.instance) && n.role != commit::role::looking)
      world_.breach("retired_stays_out", "node " + std::to_string(n.id) + " serves on a machine that was replaced");
    const bool never_reconfigured = membership_.version == 0 && n.zab->members().version == 0;
    if (n.role == commit::role::leading && belongs(n.id) && never_reconfigured && n.zab->members().former.empty() &&
        !votes(n.id))
      world_.breach("founders_lead", "node " + std::to_string(n.id) + " leads, although it was never added");
    follow_members(n);
    observer_of(n).on_role(n, r->what);
  }
}

void ensemble::follow_members(const node& n) {
  if (n.role != commit::role::leading || n.id != leader() || !n.zab) return;
  auto& now = n.zab->members();
  if (now.members == membership_.members && now.former == membership_.former) return;
  membership_ = now;
  watch().on_members(now);
  if (now.members.front().group != 0) world_.count("members in groups");
  world_.count(now.former.empty() ? "members have changed" : "members are changing");
  world_.trace([&] {
    std::string text = "members";
    for (auto& m : now.members)
      text += " " + std::to_string(m.id) + (m.leaving ? " leaves" : m.observer ? " observes" : "");
    return text + (now.former.empty() ? "" : ", a change is under way");
  });
}

zab::member ensemble::member_of(node_id id) {
  zab::member m;
  m.id = id;
  m.address = {"node-" + std::to_string(id), static_cast<std::uint16_t>(2000 + id)};
  return m;
}

bool ensemble::ask_leader(zk::op op, std::string body) {
  auto l = leader();
  if (!l || at(l).paused) return false;
  commit::forwarded_request r;
  r.op = op;
  r.body = std::move(body);
  r.creds = std::make_shared<const tree::credentials>(tree::credentials{{"super", ""}});
  msg::local asked;
  asked.ops.emplace_back(zab::forwarded{l, {std::move(r)}});
  at(l).inboxes.commit.send(std::move(asked));
  return true;
}

bool ensemble::reconfigure(const std::vector<zab::member>& list) {
  std::string body;
  jute::writer w(body);
  w.null_buffer();
  w.null_buffer();
  w.ustring(members::to_lines(list));
  w.i64(-1);
  return ask_leader(zk::op::reconfig, std::move(body));
}

bool ensemble::hand_over() {
  auto l = leader();
  if (!l || at(l).paused) return false;
  at(l).inboxes.broadcast.send(msg::hand_over{});
  return true;
}

/// A leader without an epoch yet; it says so again and again.
void ensemble::gathers(node& n) {
  bool first = world_.now_us() - n.elected_us > 200'000;
  n.elected_us = world_.now_us();
  if (first && on_elected) on_elected(n.id);
}

/// It would stop again after each start, so its supervisor gives up.
void ensemble::abandon_outgrown(node& n) {
  n.forsaken = true;
  world_.count("outgrown observer stopped");
}

void ensemble::on_fatal(node& n, const msg::fatal& fatal) {
  const auto& why = fatal.why;
  const auto damage = fatal.damage;
  if (n.on_disk.down() || !n.dying.empty()) return;  // the crash itself, as its actor sees it
  if (n.release < known_level && fatal.cause == stop_cause::release_too_old) {
    // It went back in the moment in which the last one came: the leader had not heard yet that it was gone.
    world_.count("too old for its ensemble");
    upgraded_ = true;
    n.dying = why;
    world_.after(1000, [this, id = n.id, boot = n.boot] {
      if (at(id).boot == boot && at(id).up) crash(id, false);
    });
    return;
  }
  n.dying = why;
  world_.trace([&] { return "node " + std::to_string(n.id) + " stops: " + why; });
  world_.count("node stopped itself");
  if (is_stray(n.id) && (damage == persistence::damage::beyond_mending || fatal.restarts))
    world_.count("stray gave way");
  else if (damage == persistence::damage::superseded)
    world_.count("outdated data gave way to a snapshot");
  else if (world_.times("remedy: raise memory") != 0 && fatal.cause == stop_cause::tree_exceeds_memory)
    abandon_outgrown(n);
  else
    observer_of(n).on_fatal(n, why, damage);
  // The supervisor ends the others; until then they go on.
  world_.after(chance_.between(0, 5000), [this, damage, id = n.id, boot = n.boot] {
    auto& m = at(id);
    if (m.boot != boot) return;
    if (m.up) crash(id, false);
    if (damage == persistence::damage::none) return;
    m.refused = m.decides_alone;  // it has nobody to heal with
    m.on_disk.heal();
    if (m.refused) return;
    try {
      if (damage == persistence::damage::superseded)
        persistence::discard_stores(small_storage(id).directory, m.on_disk.medium());
      else
        persistence::note_damage(small_storage(id).directory, damage, m.on_disk.medium());
    } catch (const persistence::storage_error&) {
      world_.count("no room to record a repair");  // The node has exited, and its next start meets the cause again.
    }
  });
}

// ---- turns

void ensemble::step() {
  stage_.collect(fresh_);
  for (auto* s : fresh_) {
    if (!is_of_disk(s->part)) {
      ready_.push_back(s);
      continue;
    }
    auto& o = world_.set;
    auto us = disk_chance_.between(o.sync_us / 2, o.sync_us);
    auto& n = at(static_cast<node_id>(s->node));
    if (o.slow_sync_us && n.disk_is_shared && slow_chance_.one_in(30)) {
      us += slow_chance_.between(0, o.slow_sync_us);
      world_.count("slow sync");
    }
    // Long enough, at times, for the journal to fill up.
    if (s->part == part_flusher && disk_chance_.one_in(4)) us += disk_chance_.between(0, 200'000);
    // The log writer takes a sync's time for each message, so only longer syncs overlap. They end in any order.
    if (s->part >= part_first_syncer) us += disk_chance_.between(0, 5 * o.sync_us);
    if (s->part == part_log) us += std::max<std::int64_t>(n.busy_until_us - world_.now_us(), 0);
    world_.after(us, [this, s, id = n.id, boot = n.boot] {
      auto& m = at(id);
      if (m.up && m.boot == boot && s->job && std::find(ready_.begin(), ready_.end(), s) == ready_.end())
        ready_.push_back(s);
    });
  }
  fresh_.clear();
  // Time passes when nothing is left to do, and now and then before that.
  while (!ready_.empty() && !(world_.event_due() && turn_chance_.one_in(4))) {
    auto i = turn_chance_.draw(ready_.size());
    auto* s = ready_[i];
    ready_[i] = ready_.back();
    ready_.pop_back();
    auto& n = at(static_cast<node_id>(s->node));
    if (!n.up || !s->job) continue;
    if (n.paused || (is_of_disk(s->part) && n.stalled)) continue;  // put back when it goes on
    if (s->part == part_state && n.checkpoint_hangs) continue;
    if (++turns_ > most_turns)
      world_.breach("comes_to_rest", "node " + std::to_string(n.id) + ", " + name_of(s->part) + ": " +
                                         std::to_string(most_turns) + " turns, and no time has passed");
    return run(*s);
  }
  auto before = world_.now_us();
  if (!world_.run_next_event()) throw std::logic_error("the simulated world has come to an end");
  if (world_.now_us() == before) return;
  stage_.pass(world_.now_us() - before);
  turns_ = 0;
}

void ensemble::run(seat& s) {
  auto& n = at(static_cast<node_id>(s.node));
  world_.note(code_turn, s.node, s.part);
  observer_of(n).before_step(n, s.part, stage_.waiting(s));
  if (s.part == part_commit)
    if (auto* e = stage_.next<msg::expired>(s)) observer_of(n).on_expiry(n, e->list);
  const auto work_before = work_done();
  const bool may_report_usage = s.part == part_commit && stage_.next<msg::tick>(s) != nullptr;
  const auto last_item_before =
      work_of_last_item(world_.set, n.processor->database()) + (may_report_usage ? work_of_usage_report : 0);
  if (stage_.run(s)) fresh_.push_back(&s);
  const auto work = work_done() - work_before;
  if (n.on_disk.down()) {  // in the middle of an operation of its disk
    world_.count("crash in a write");
    crash(n.id, n.on_disk.down_by() == sim::crash::power);
    return;
  }
  if (!n.up) return;
  if (stage_.has_ended(s)) return on_fatal(n, {.why = "an actor of this node ended"});
  if (s.part == part_commit)
    n.tree_released = dynamic_cast<commit_actor&>(*caf::actor_cast<caf::abstract_actor*>(s.who)).is_tree_released();
  if (s.part == part_commit || s.part == part_notifier) check_work(n, s.part, work, last_item_before);
  observer_of(n).after_step(n, s.part);
}

void ensemble::check_work(const node& n, std::size_t part, std::uint64_t work, std::uint64_t last_item_before) {
  const auto budget = n.step_work;
  if (work < budget) return;
  world_.count(part == part_commit ? "budget spent by commit" : "budget spent by watch notifier");
  const auto allowed = budget + std::max(last_item_before, work_of_last_item(world_.set, n.processor->database()));
  if (work > allowed)
    world_.breach("work_budget", "node " + std::to_string(n.id) + ", " + name_of(part) + ": a step did " +
                                     std::to_string(work) + " units of work; its budget is " + std::to_string(budget) +
                                     ", and with its last item " + std::to_string(allowed));
}

node_id ensemble::leader() const {
  node_id found = 0;
  for (auto& [id, n] : nodes_)
    if (n->up && belongs(id) && n->role == commit::role::leading && (!found || n->epoch > nodes_.at(found)->epoch))
      found = id;
  return found;
}

bool ensemble::converged(std::string* why) const {
  auto l = leader();
  if (!l) return *why = "there is no leader", false;
  for (auto& [id, n] : nodes_) {
    auto name = "node " + std::to_string(id);
    if (n->forsaken || !n->in_service) continue;
    if (!n->up) return *why = name + " is down", false;
    if (!belongs(id) || n->role == commit::role::looking || n->epoch != nodes_.at(l)->epoch)
      return *why = name + " is not with leader " + std::to_string(l), false;
    if (n->zab->pending() || n->zab->last_logged() != n->zab->delivered())
      return *why = name + " has proposals pending", false;
    if (n->processor->database().zxid() != observers_[current_].last_committed())
      return *why = name + " has not delivered everything", false;
    if (n->processor->outstanding()) return *why = name + " has requests waiting", false;
  }
  return true;
}

bool ensemble::led(std::string* why) const {
  auto l = leader();
  std::vector<node_id> with;
  for (auto& [id, n] : nodes_)
    if (l && n->up && belongs(id) && n->role != commit::role::looking && n->epoch == nodes_.at(l)->epoch)
      with.push_back(id);
  return membership_.quorum(with) || (*why = l ? "no quorum follows the leader" : "there is no leader", false);
}

/// What has begun ends by itself: pauses, stalls, restarts. Then ten elections may fail, each by the longest silence that
/// anyone bears, and the last one has to synchronise a quorum.
std::int64_t ensemble::leads_within_ms() const {
  auto& o = world_.set;
  auto c = config_of(ids_.front());
  auto leftover = std::max({o.pause_ms, o.freeze_ms, o.stall_ms, o.down_ms, o.sync_timeout_ms});
  auto silence = std::max({c.sync_timeout_ms, c.answer_timeout_ms, c.gather_timeout_ms}) + o.link_timeout_ms;
  return leftover + 10 * silence + c.init_timeout_ms;
}

/// Then clients have to find their way back, and sessions whose clients are gone to end.
std::int64_t ensemble::converges_within_ms() const {
  return leads_within_ms() + 10 * world_.set.max_session_timeout_ms;
}

bool ensemble::without_sessions(std::string* why) const {
  for (auto& [id, n] : nodes_) {
    auto name = "node " + std::to_string(id);
    if (!n->in_service) continue;
    if (!n->up) return *why = name + " is down", false;
    auto& db = n->processor->database();
    if (db.session_count() || db.ephemeral_count())
      return *why = name + " has " + std::to_string(db.session_count()) + " sessions of clients that are gone, and " +
                    std::to_string(db.ephemeral_count()) + " ephemerals",
             false;
  }
  return true;
}

}  // namespace troupe::sim
