#include "actors/node/broadcast_actor.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/config/memory_limit.hpp"
#include "actors/node/decode.hpp"
#include "actors/node/election_actor.hpp"
#include "actors/node/status_actor.hpp"

namespace troupe::actors {

namespace {

zab::zab_settings zab_settings_of(const node_config& c, std::int64_t now_ms) {
  zab::zab_settings s;
  s.self = c.id;
  s.ensemble = c.membership();
  s.ping_ms = c.ping_interval_ms;
  s.init_timeout_ms = c.init_timeout_ms;
  s.sync_timeout_ms = c.sync_timeout_ms;
  s.window_bytes = c.window_bytes, s.chunk_bytes = c.chunk_bytes, s.max_counter = c.max_counter;
  s.answer_timeout_ms = c.answer_timeout_ms, s.gather_timeout_ms = c.gather_timeout_ms;
  // A running member dials again within a second, and then has this long for its Hello.
  if (c.peer_address) s.callers_expected_until_ms = now_ms + c.link_timeout_ms;
  s.auto_bootstrap = c.auto_bootstrap;
  // Without a quorum, a node in read-only mode must find on its own disk all that it has served before a restart.
  s.delivers_before_sync = !c.read_only_mode;
  s.max_unsynced_bytes = c.max_unsynced_bytes != 0 ? c.max_unsynced_bytes : max_unsynced_bytes(c.memory_bytes);
  s.slow_disk_ms = c.slow_disk_ms;
  return s;
}

/// Of transactions that leave at once, about: each link has to take them all, and has a bound.
constexpr std::size_t submit_bytes = std::size_t{32} << 20;

/// Why a role ended is also kept for `troupe why`.
void tell_operator(node_stats& stats, const std::string& line) {
  constexpr std::string_view role_ended = "looking: ";
  spdlog::info(line);
  if (line.starts_with(role_ended))
    stats.events.add(recent_event::kind::node, 0, "restarts the leader election: " + line.substr(role_ended.size()));
}

void log_replacements(const zab::instance_table& before, const zab::instance_table& now) {
  for (const auto& old : before.bound)
    if (now.is_retired(old.instance))
      spdlog::info(fmt::format("node {} was replaced: its instance id is now {}, and instance {} is retired", old.node,
                               zab::instance_text(now.of(old.node)), zab::instance_text(old.instance)));
}

}  // namespace

broadcast_actor::broadcast_actor(caf::actor_config& cfg, caf::execution_unit* host, context_ptr ctx, zab::log_state log,
                                 zxid_t applied)
    : io::pinned_actor(cfg, host),
      ctx_(std::move(ctx)),
      peer_(settings(), log, applied),
      commit_point_(log.committed),
      meter_(ctx_->stats.dashboard, *ctx_->around, log.last) {
  ctx_->stats.commit_point = peer_.commit_point();
}

caf::behavior broadcast_actor::make_behavior() {
  stop_node_on_exception(this, ctx_, "broadcast");
  measure_resources();
  // The log may say more of the members than the configuration.
  announce_members(peer_.members());
  return ctx_->starts_as_mirror ? stand_by() : begin_zab();
}

zab::zab_settings broadcast_actor::settings() const {
  auto result = zab_settings_of(ctx_->config, ctx_->monotonic_ms());
  result.instance = ctx_->instance;
  return result;
}

caf::behavior broadcast_actor::begin_zab() {
  if (!peer_.mending()) send(ctx_->election, box(msg::look{peer_.last_logged(), peer_.current_epoch(), {}}));
  return {
      [this](boxed<msg::proposals>& m) {
        if (m->epoch != serving_) return;
        if (gathered_.empty())
          gathered_ = std::move(m->list);
        else
          gathered_.insert(gathered_.end(), std::make_move_iterator(m->list.begin()),
                           std::make_move_iterator(m->list.end()));
        submit_gathered();
        dispatch();
      },
      [this](boxed<msg::forwards>& m) {
        if (m->epoch != serving_) return;
        peer_.forward(std::move(m->list), ctx_->monotonic_ms(), effects_);
        dispatch();
      },
      [this](boxed<msg::peer_frames>& m) {
        for (auto& f : m->list) {
          zab::message decoded_message;
          if (std::string why; !decoded(f.body, decoded_message, why)) {
            spdlog::warn(fmt::format("node {} sent a malformed message, closing the peer connection: {}", f.from, why));
            send(ctx_->links, box(msg::drop_link{f.from}));
            continue;
          }
          meter_.on_message(f.from, decoded_message);
          peer_.on_message(f.from, std::move(decoded_message), ctx_->monotonic_ms(), effects_);
          submit_gathered();
          dispatch();
        }
      },
      [this](boxed<msg::durable>& m) {
        meter_.on_durable(m->token);
        peer_.on_durable(m->token, ctx_->monotonic_ms(), effects_);
        submit_gathered();
        dispatch();
      },
      [this](boxed<msg::decided>& m) {
        if (m->leader == ctx_->config.id)
          peer_.lead(ctx_->monotonic_ms(), effects_);
        else
          peer_.follow(m->leader, ctx_->monotonic_ms(), effects_);
        dispatch();
      },
      [this](boxed<msg::link_state>& m) {
        ctx_->stats.others.set_linked(m->peer, m->up);
        peer_.on_link(m->peer, m->up, ctx_->monotonic_ms(), effects_);
        report_due_ms_ = 0;
        dispatch();
      },
      [this](boxed<msg::retired>&) {
        peer_.on_retired(ctx_->monotonic_ms(), effects_);
        dispatch();
      },
      [this](boxed<msg::joined_history>&) {
        peer_.on_joined_history(effects_);
        dispatch();
      },
      [this](boxed<msg::receiving>& m) {
        peer_.on_receiving(m->peer, ctx_->monotonic_ms(), effects_);
        dispatch();
      },
      [this](boxed<msg::log_read_done>& m) {
        peer_.on_log_read(m->what, std::move(m->result), ctx_->monotonic_ms(), effects_);
        dispatch();
      },
      [this](boxed<msg::records_read>& m) {
        peer_.on_records_read(m->what, std::move(m->result), ctx_->monotonic_ms(), effects_);
        dispatch();
      },
      [this](boxed<msg::snapshot_chunk>& m) {
        peer_.on_snapshot_chunk(m->learner, std::move(m->chunk), ctx_->monotonic_ms(), effects_);
        dispatch();
      },
      [this](boxed<msg::installed>& m) {
        if (!m->last) {
          peer_.on_chunk_installed(m->index, ctx_->monotonic_ms(), effects_);
        } else {
          send(ctx_->commit, box(msg::replaced{m->zxid, std::move(m->database)}));
          peer_.on_installed(m->zxid, ctx_->monotonic_ms(), effects_);
        }
        dispatch();
      },
      [this](boxed<msg::tree_sums>& m) {
        peer_.on_tree_sums(m->list, effects_);
        dispatch();
      },
      [this](boxed<msg::touched>& m) { peer_.touched(std::move(m->list)); },
      [this](boxed<msg::hand_over>&) {
        if (!can_transfer_leadership() || !peer_.hand_over(0, ctx_->monotonic_ms(), effects_))
          send(ctx_->supervisor, box(msg::handed_over{}));
        dispatch();
      },
      [this](boxed<msg::tick>&) {
        measure_resources();
        peer_.tick(ctx_->monotonic_ms(), effects_);
        resources_.publish(peer_.health());
        submit_gathered();
        dispatch();
        record_commit_point();
        update_stats();
        if (ctx_->monotonic_ms() >= report_due_ms_) report_status();
      },
  };
}

bool broadcast_actor::can_transfer_leadership() const {
  return ctx_->stats.ensemble_level >= level_since("Zab.successor");
}

void broadcast_actor::measure_resources() {
  peer_.on_resources(resources_.measure(peer_.log_memory_bytes()), can_transfer_leadership());
}

void broadcast_actor::submit_gathered() {
  if (gathered_.empty() || peer_.has_batch_in_flight()) return;
  auto end = gathered_.begin();
  for (std::size_t bytes = 0; end != gathered_.end() && bytes < submit_bytes; ++end) bytes += end->txn.size();
  std::vector<commit::prepared> now;
  if (end == gathered_.end())
    now = std::move(gathered_), gathered_.clear();
  else  // the rest is the next batch
    now.assign(std::make_move_iterator(gathered_.begin()), std::make_move_iterator(end)),
        gathered_.erase(gathered_.begin(), end);
  peer_.submit(std::move(now), ctx_->monotonic_ms(), effects_);  // dropped by one that does not lead
}

void broadcast_actor::dispatch() {
  auto& e = effects_;
  for (auto& line : e.log) tell_operator(ctx_->stats, line);
  for (auto& line : e.warnings) spdlog::warn(line);
  for (auto& line : e.alarms) spdlog::error(line);
  ctx_->stats.tree_differences += e.alarms.size();
  ctx_->stats.accusations += e.accused.size();
  if (e.fatal) {
    if (e.retired) ctx_->around->note_retired(*e.fatal);
    if (e.set_aside && e.members) {  // The next start must know that there are others to fetch the data from.
      ctx_->around->note_members(*e.members);
      send(ctx_->supervisor, box(msg::members{*e.members}));
    }
    send(ctx_->supervisor,
         box(msg::fatal{*e.fatal, e.set_aside ? persistence::damage::beyond_mending : persistence::damage::none}));
    e.clear();
    return;
  }
  meter_.on_effects(e);
  if (e.positions) ctx_->stats.others.set_positions(std::move(*e.positions), peer_.last_logged());
  if (e.members) announce_members(*e.members);
  ctx_->stats.commit_point.raise(peer_.commit_point());
  // To disk first: the log writer works while the rest goes out, and has the records before a checkpoint of them.
  if (!e.persist.empty()) {
    if (peer_.role() == commit::role::leading) count_proposals(e.persist);
    send(ctx_->log_writer, box(msg::persist{e.persist_token, std::move(e.persist)}));
  }
  if (e.reached) send(ctx_->log_writer, box(msg::reached{std::move(*e.reached)}));
  if (!e.send.empty()) {
    msg::peer_send out;
    out.frames.reserve(e.send.size());
    for (auto& s : e.send)
      out.frames.push_back(
          {s.to, msg::channel::zab, s.same ? out.frames.back().body : shared_bytes::take(zab::encode(s.what))});
    send(ctx_->links, box(std::move(out)));
  }
  if (!e.local.empty() || !e.proposed.empty()) {
    if (ctx_->config.read_only_mode) record_commit_point();
    if (!tail_answers_.empty()) tail_answers_.insert_into(e.local);
    for (auto& op : e.local)
      if (auto* r = std::get_if<zab::role_change>(&op)) announce(*r);
    send(ctx_->commit, box(msg::local{std::move(e.local), std::move(e.proposed)}));
  }
  for (auto& r : e.log_reads) send(ctx_->log_writer, box(msg::log_read{r}));
  for (auto& f : e.finds) send(ctx_->log_writer, box(msg::find_records{std::move(f)}));
  for (auto& r : e.snapshot_reads) send(ctx_->checkpointer, box(msg::snapshot_read{r}));
  for (auto& i : e.installs) send(ctx_->checkpointer, box(msg::install{std::move(i)}));
  if (!e.touched.empty()) send(ctx_->tracker, box(msg::touched{std::move(e.touched), true}));
  for (auto peer : e.drop_links) send(ctx_->links, box(msg::drop_link{peer}));
  if (e.rest) send(ctx_->election, box(msg::rest{}));
  if (e.look) send(ctx_->election, box(msg::look{peer_.last_logged(), peer_.current_epoch(), e.heir}));
  e.clear();
  if (report_due_ms_ == 0) report_status();
}

/// With read-only-mode, the commit point must be in the page cache before any client sees the transaction, so this actor
/// writes it itself: the log writer may be in the middle of a sync. Without that mode, it only guards against truncation,
/// so the log writer gets it once per tick and this thread stays away from the file system.
void broadcast_actor::record_commit_point() {
  if (peer_.commit_point() <= commit_point_) return;
  commit_point_ = peer_.commit_point();
  if (ctx_->config.read_only_mode)
    ctx_->around->note_commit_point(commit_point_);
  else
    send(ctx_->log_writer, box(msg::commit_point{commit_point_}));
}

void broadcast_actor::announce_members(const zab::membership& now) {
  for (auto* to : {&ctx_->election, &ctx_->links, &ctx_->commit, &ctx_->supervisor}) send(*to, box(msg::members{now}));
  if (ctx_->port_mover) send(ctx_->port_mover, box(msg::members{now}));
  report_due_ms_ = 0;
  log_replacements(std::exchange(instances_, now.committed_instances), now.committed_instances);
  if (!now.former.empty()) return;
  if (now.identity.id != 0 && std::exchange(ensemble_id_, now.identity.id) != now.identity.id)
    spdlog::info(fmt::format("the ensemble id is {}", now.identity.text()));
  if (const bool belongs = now.find(ctx_->config.id); std::exchange(belongs_, belongs) && !belongs)
    spdlog::warn(
        "this node is not a member of the ensemble: it replicates the data and serves clients, but has no vote. "
        "Add it with `troupe member add`, or stop it if it was removed");
}

void broadcast_actor::announce(const zab::role_change& r) {
  serving_ = r.role == commit::role::looking ? 0 : r.epoch;
  gathered_.clear();
  update_stats();
  report_due_ms_ = 0;
  if (r.role == commit::role::looking) ctx_->stats.others.set_positions({}, 0);
  send(ctx_->tracker, box(msg::role{r}));
  send(ctx_->gateway, box(msg::role{r}));
  send(ctx_->supervisor, box(msg::role{r}));
  send(ctx_->checkpointer, box(msg::role{r}));
  if (ctx_->port_mover) send(ctx_->port_mover, box(msg::role{r}));
  if (r.role != commit::role::looking) send(ctx_->election, box(msg::established{r.epoch}));
}

void broadcast_actor::count_proposals(const std::vector<zab::persist_op>& ops) {
  auto& s = ctx_->stats;
  for (auto& op : ops) {
    auto* a = std::get_if<zab::append_records>(&op);
    if (!a) continue;
    for (auto& r : a->records) {
      auto size = static_cast<std::int64_t>(r.payload.size());
      s.proposal_size_last = size;
      s.proposal_size_max.raise(size);
      if (s.proposal_size_min < 0 || size < s.proposal_size_min) s.proposal_size_min = size;
    }
    s.proposal_count += a->records.size();
  }
}

void broadcast_actor::report_status() {
  const auto now_ms = ctx_->monotonic_ms();
  report_due_ms_ = now_ms + replication_state::period_ms;
  if (!ctx_->status) return;
  const auto others = ctx_->stats.others.get();
  replication_state now{status::report_replication(ctx_->config.id, peer_, now_ms), peer_.members(), others.linked};
  status::add_learners(now.report, others.positions, others.logged, others.linked);
  send(ctx_->status, box(std::move(now)));
}

void broadcast_actor::update_stats() {
  auto& s = ctx_->stats;
  s.learners = peer_.learners();
  s.last_logged = peer_.last_logged();
  s.synced_followers = peer_.synced_followers();
  s.synced_observers = peer_.synced_observers();
  s.lagging_learners = peer_.lagging_learners();
  s.pending_syncs = s.learners - s.synced_followers - s.synced_observers;
}

}  // namespace troupe::actors
