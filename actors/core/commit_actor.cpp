#include "actors/core/commit_actor.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "cluster/members/member_lines.hpp"

namespace troupe::actors {

namespace {

template <class F>
std::function<bool()> in_one_piece(const F& handle) {
  return [handle] {
    handle();
    return true;
  };
}

/// Nodes of release 0.2 elect their backup worker by this ephemeral znode. From level 5 on no such node is left.
bool has_legacy_backup_worker(const tree::database& db) {
  return db.level() < level_since("Hello.version: accepts the frames of backup.capnp") &&
         db.find("/zookeeper/backup") != nullptr;
}

std::uint64_t estimated_tree_bytes(const tree::database& db) {
  constexpr std::uint64_t bytes_per_znode = 128;  // besides its path and data
  return db.data_size() + bytes_per_znode * db.node_count();
}

}  // namespace

commit_actor::commit_actor(caf::actor_config& cfg, caf::execution_unit* host, commit_settings settings,
                           const environment& env, commit_stats& stats, std::unique_ptr<tree::database> db)
    : isolated_actor(cfg, host, "commit"),
      settings_(std::move(settings)),
      env_(env),
      stats_(stats),
      processor_(settings_.processor, std::move(db), env.wall_ms(), settings_.types),
      releases_(settings_.releases),
      checkpoints_(settings_.checkpoints) {
  checkpoints_.replayed(settings_.replayed);
  // No checkpoint has the replayed changes, and all of them may be deletes.
  deletes_.on_applied(processor_.database().delta_size(), 0, env.monotonic_us());
}

caf::behavior commit_actor::make_behavior() {
  processor_.on_client_address(settings_.processor.self, settings_.clients);
  announce_sessions();
  announce_level();
  update_stats();
  tree_memory_.on_tick(to_.resources, processor_.database().memory_bytes());
  return inbox::receive(
      [this](boxed<request_batch>& batch) { on_requests(std::move(batch)); },
      [this](boxed<msg::requeued>& m) {
        --requeued_batches_;
        run_requests(m->batch);
      },
      [this](boxed<msg::local>& m) { on_local(m); }, [this](boxed<msg::turn>&) { take_turn(); },
      [this](boxed<msg::expired>& m) {
        in_order([this, m] { processor_.on_expired(m->list, env_.wall_ms(), effects_); });
      },
      [this](boxed<msg::install>& last_chunk) {
        has_snapshot_queued_ = true;
        in_order([this, last_chunk] {
          has_snapshot_queued_ = false;
          if (processor_.database().memory_bytes() > settings_.max_transient_bytes) release_tree();
          to_.checkpointer.send(last_chunk);
        });
      },
      [this](boxed<msg::replaced>& m) { in_order([this, m] { on_replaced(std::move(m->database)); }); },
      [this](boxed<msg::peer_release>& m) { on_release(*m); },
      [this](boxed<msg::members>& m) { in_order([this, m] { on_members(m->now); }); },
      [this](boxed<msg::listed_members>& m) { in_order([this, m] { on_file(m->members); }); },
      [this](boxed<msg::members_files>& m) { in_order([this, m] { follow_files(*m); }); },
      [this](boxed<msg::checkpoint_accepted>&) {
        checkpoints_.written();
        checkpoint_if_due();
        resume_inputs();
      },
      [this](boxed<msg::states_wanted>& m) {
        for (const auto& w : m->list)
          in_order([this, w] { processor_.on_state_wanted(w.conn, w.number, w.serial, effects_); });
      },
      [this](boxed<msg::read_past_records>& m) {
        m->reply_to = own_inbox();
        to_.log_writer.send(std::move(m));
      },
      [this](boxed<msg::past_records>& m) {
        with_tree([this, m] {
          const auto next_read = processor_.add_acls(*m);
          if (!next_read) return to_.notifier.send(m);
          to_.log_writer.send(msg::read_past_records{*next_read, settings_.chunk_bytes, own_inbox()});
        });
      },
      [this](boxed<msg::committed_wanted>& m) {
        feed_waits_ = m->after;
        tell_feed();
      },
      [this](boxed<msg::progress_wanted>& m) {
        with_tree([this, m] {
          const auto& db = processor_.database();
          // Backups read the log from disk, and the tree may be ahead of that.
          const auto logged = std::min<zxid_t>(db.zxid(), m->commit_point);
          to_.backup.send(msg::progress{role_, standalone_, logged, has_legacy_backup_worker(db),
                                        estimated_tree_bytes(db), db.zxid(), db.sum(), db.level()});
        });
      },
      [this](boxed<commit::kerberos_step>& step) {
        begin_step();
        processor_.on_kerberos_result(std::move(*step), effects_);
        dispatch();
      },
      [this](boxed<commit::mirror_order>& answer) {
        processor_.on_mirror_answer(*answer, effects_);
        dispatch();
      },
      [this](boxed<msg::export_probe>& m) {
        awaits_probe_ = false;
        if (m->is_served) in_order([this, m] { processor_.on_export_served(m->hold.began, effects_); });
      },
      [this](boxed<commit::settings>& fresh) { processor_.replace_accounts(*fresh); },
      [this](boxed<msg::outcome>& m) {
        begin_step();
        processor_.on_outcome(m->id, m->error, m->body, effects_);
        dispatch();
      },
      [this](boxed<msg::report>& m) {
        if (m->data.what == admin::query::dump) {
          dumps_.push_back({m, admin::ephemerals_collector(processor_.database())});
          return turn_.ask(*this);
        }
        m->sessions = processor_.sessions_of_connections();
        to_.notifier.send(std::move(m));
      },
      [this](boxed<msg::tenant_limits>& m) {
        processor_.on_configured_limits(std::move(m->list), effects_);
        dispatch();
      },
      [this](boxed<msg::checkpoint_wanted>& m) {
        checkpoints_.want(m->is_wanted, m->room_bytes);
        checkpoint_if_due();
      },
      [this](boxed<msg::delete_limit>& m) {
        own_delete_bytes_ = m->bytes;
        limit_deletes();
      },
      [this](boxed<msg::free_memory>& free) {
        processor_.fit_to_free_memory(free->left_bytes, free->request_bytes != 0 ? free->request_bytes : SIZE_MAX);
        processor_.on_pool(free->pool);
        if (processor_.wants_turn()) turn_.ask(*this);
        inputs_.fit_to_free_memory(free->bytes);
        checkpoint_parts_.fit_to_free_memory(free->bytes);
        checkpoints_.set_memory_short(checkpoint_parts_.is_memory_short());
      },
      [this](boxed<msg::tick>&) {
        unless_role_changes(0, [this] {
          if (is_tree_released_) return;                                     // A tick could start read-only mode.
          to_.tracker.send(msg::touched{processor_.take_touched(), false});  // its tick, too
          processor_.on_tick(env_.wall_ms(), effects_);
          admin::publish_traffic(stats_, processor_.traffic());
        });
        probe_zookeeper();
        reply_memory_.on_tick(to_.resources, processor_.unsent_reply_bytes());
        if (tenant_reports_.is_due(env_.monotonic_ms())) stats_.tenants.set(processor_.report_tenants());
        if (!is_tree_released_) tree_memory_.on_tick(to_.resources, processor_.database().memory_bytes());
      });
}

// ---- steps

template <class F>
void commit_actor::unless_role_changes(std::size_t bytes, F handle) {
  if (inputs_.has_barrier()) return add_input({in_one_piece(handle), bytes, true});
  begin_step();
  handle();
  dispatch();
}

template <class F>
void commit_actor::in_order(F handle) {
  add_input({in_one_piece(handle), 0, false});
}

void commit_actor::with_tree(std::function<void()> handle) {
  if (!is_tree_released_) return handle();
  waiting_for_tree_.push_back(std::move(handle));
}

void commit_actor::add_input(ordered_inputs::input input) {
  const bool is_first = inputs_.empty();
  inputs_.push(std::move(input));
  if (!is_first && !inputs_.is_overfull()) return resume_inputs();
  do {
    begin_step();
    run_inputs();
    dispatch();
  } while (inputs_.is_overfull());
}

void commit_actor::run_inputs() {
  while (!inputs_.empty() && !processor_.is_budget_spent() && !waits_for_spool() && !waits_for_checkpoint())
    inputs_.run_first();
}

bool commit_actor::waits_for_spool() const {
  return spool_ && spool_->lags() && !inputs_.has_barrier() && !inputs_.is_overfull();
}

/// On the leader this slows the clients down, because only a window of transactions may be unapplied. A change of role waits too, or a
/// node that lags would apply all of its deletes at once.
bool commit_actor::waits_for_checkpoint() const {
  return deletes_.wants_checkpoint() && deletes_.holds_back(env_.monotonic_us()) && !inputs_.is_overfull() &&
         !has_snapshot_queued_;
}

/// Inputs that wait for the checkpoint ask for no turn. The next tick looks at them again.
void commit_actor::resume_inputs() {
  if (!inputs_.empty() && !waits_for_checkpoint()) turn_.ask(*this);
}

void commit_actor::limit_deletes() {
  const auto bytes =
      std::min(own_delete_bytes_, role_ == commit::role::leading ? followers_delete_bytes_ : health::unlimited);
  deletes_.set_limit(bytes / settings_.checkpoints.page_bytes);
}

void commit_actor::take_turn() {
  turn_.begin();
  collect_dump();
  begin_step();
  // Either kind of work can spend the whole budget, so each is first in turn.
  inputs_go_first_ = !inputs_go_first_;
  if (inputs_go_first_) run_inputs();
  processor_.resume(env_.wall_ms(), effects_);
  run_inputs();
  dispatch();
  if (spool_ || collector_.has_begun()) checkpoint_if_due();
}

// ---- requests

/// The leader's frames pass through the broadcast actor, so they arrive here after the requests that were read in the same
/// turn of the I/O thread. A follower therefore sends requests to the end of its mailbox once, and reads see those frames.
void commit_actor::on_requests(boxed<request_batch> batch) {
  if (role_ != commit::role::following && requeued_batches_ == 0) return run_requests(batch);
  ++requeued_batches_;
  own_inbox().send(msg::requeued{std::move(batch)});
}

void commit_actor::run_requests(const boxed<request_batch>& batch) {
  unless_role_changes(batch->bytes.size(), [this, batch] { processor_.on_requests(*batch, env_.wall_ms(), effects_); });
}

// ---- what the broadcast actor delivers

void commit_actor::on_local(const boxed<msg::local>& m) {
  processor_.on_proposed(std::move(m->proposed));  // at once, because requests overtake the inputs that wait
  if (m->ops.empty()) return;
  ordered_inputs::input input;
  for (const auto& op : m->ops) {
    input.is_barrier |= std::holds_alternative<zab::role_change>(op);
    if (const auto* delivered = std::get_if<zab::deliver>(&op))
      for (const auto& record : delivered->committed) input.bytes += record.payload.size();
    if (const auto* forwarded = std::get_if<zab::forwarded>(&op))
      for (const auto& request : forwarded->list) input.bytes += request.body.size();
  }
  input.run = [this, m, next = std::size_t{0}]() mutable { return run_local(m->ops, next); };
  add_input(std::move(input));
}

bool commit_actor::run_local(std::vector<zab::local_op>& ops, std::size_t& next) {
  const auto before = processor_.database().zxid();
  const auto znodes_before = processor_.database().node_count();
  const auto now_us = env_.monotonic_us();
  while (next < ops.size() && !processor_.is_budget_spent() && apply(ops[next])) {
    ++next;
    next_item_ = 0;
  }
  if (const auto last = processor_.database().zxid(); last > before) stats_.committed.add({last, now_us, now_us});
  deletes_.on_applied(znodes_before, processor_.database().node_count(), now_us);
  // The schedule counts a batch when it begins, but a learner's batch may have the deletes of many checkpoints.
  if (deletes_.wants_checkpoint() && processor_.database().zxid() > before) checkpoints_.continues();
  found_ensemble();
  if (role_ == commit::role::leading) processor_.bind_instances(env_.wall_ms(), effects_);
  dispatch();
  announce_level();
  tell_feed();
  if (!collector_.can_pause(processor_.database())) checkpoint_if_due();
  return next == ops.size();
}

bool commit_actor::apply(zab::local_op& op) {
  if (auto* d = std::get_if<zab::deliver>(&op)) {
    if (is_tree_released_) return true;  // The new tree contains these transactions.
    checkpoints_.note_tree_size(processor_.database().memory_bytes());
    if (next_item_ == 0) checkpoints_.applied(d->committed);
    next_item_ = processor_.on_committed(d->committed, effects_, next_item_);
    return next_item_ == d->committed.size();
  }
  if (auto* a = std::get_if<zab::answer>(&op)) {
    // One at a time, because each outcome releases the reads that wait behind it.
    while (next_item_ < a->replies.size() && !processor_.is_budget_spent())
      processor_.on_replies({std::move(a->replies[next_item_++])}, effects_);
    return next_item_ == a->replies.size();
  }
  if (auto* f = std::get_if<zab::forwarded>(&op)) {
    processor_.on_forwarded(f->from, f->list, env_.wall_ms(), effects_);
  } else if (auto* in_step = std::get_if<zab::in_step>(&op)) {
    processor_.on_in_step(std::move(in_step->nodes), std::move(in_step->synchronized));
  } else if (auto* end = std::get_if<zab::end_member_change>(&op)) {
    processor_.on_end_of_member_change(end->transaction, effects_);
  } else if (auto* limits = std::get_if<health::write_limits>(&op)) {
    processor_.on_space(limits->space_low, limits->disk_free_bytes);
    processor_.on_tree_limit(limits->tree_limit_bytes, limits->tree_limit_node, limits->tree_ceiling_bytes);
    followers_delete_bytes_ = limits->delete_bytes;
    limit_deletes();
  } else if (auto* r = std::get_if<zab::role_change>(&op)) {
    role_ = r->mirrors() ? commit::role::looking : r->role;  // Backups begin when the history is the ensemble's own.
    epoch_ = r->epoch;
    limit_deletes();
    if (role_ == commit::role::leading && proposed_ensemble_id_ != 0) {
      inherited_ = env_.inherited_history();
      wanted_voters_ = env_.wanted_voters();
    }
    if (role_ == commit::role::leading)
      processor_.set_epoch_id(std::max<epoch_id>(static_cast<epoch_id>(env_.random_number()), 1));
    processor_.on_role(r->role, effects_, r->epoch, r->mirrors(), r->transfers);
    raise_level();
  }
  return true;
}

/// The whole checkpoint has arrived, so the old tree is not needed again: the node either installs the new one or stops.
void commit_actor::release_tree() {
  is_tree_released_ = true;
  spool_.reset();
  collector_.reset();
  processor_.on_database(std::make_unique<tree::database>(), effects_);
  processor_.on_role(commit::role::looking, effects_, epoch_, false);  // This ends read-only mode.
  stats_.read_only = false;
}

void commit_actor::on_replaced(std::unique_ptr<tree::database> database) {
  is_tree_released_ = false;
  processor_.on_database(std::move(database), effects_);
  checkpoints_.replaced();
  deletes_.reset();
  collector_.reset();
  checkpoint_parts_.reset();
  spool_.reset();
  effects_.sessions.clear();
  dispatch();
  announce_sessions();
  announce_level();
  tell_feed();
  for (const auto& handle : std::exchange(waiting_for_tree_, {})) handle();
}

/// A dump has a budget of its own, so that neither it nor the clients starve the other.
void commit_actor::collect_dump() {
  if (dumps_.empty()) return;
  auto& first = dumps_.front();
  if (!first.collector.collect(processor_.database(), settings_.step_work, first.report->data.ephemerals)) return;
  to_.tracker.send(std::move(first.report));
  dumps_.pop_front();
}

void commit_actor::on_release(const msg::peer_release& m) {
  if (m.ensemble > settings_.processor.known)
    return to_.supervisor.send(
        msg::fatal{.why = too_old_for(m.ensemble, settings_.processor.known), .cause = stop_cause::release_too_old});
  begin_step();
  processor_.on_client_address(m.peer, m.clients);
  m.up ? releases_.came(m.peer, m.says) : releases_.left(m.peer);
  raise_level();
  dispatch();
}

void commit_actor::on_members(const zab::membership& now) {
  processor_.on_members(now);
  members_version_ = now.version;
  standalone_ = now.members.size() == 1 && now.find(settings_.processor.self) != nullptr;
  // A node without a peer address has no members to write down.
  const bool needs_identity = now.identity.id == 0 && settings_.has_peer_port;
  proposed_ensemble_id_ = needs_identity ? std::max<std::uint64_t>(env_.random_number(), 1) : 0;
  std::vector<node_id> ids;
  for (auto& m : now.members) ids.push_back(m.id);
  releases_.set_members(ids);
  stats_.voters = now.voters();
  show_members();
  raise_level();
  dispatch();
}

void commit_actor::on_file(const zab::membership& file) {
  processor_.on_file(file);
  show_members();
}

void commit_actor::show_members() {
  const auto now = processor_.members_as_listed();
  // Scripts stop the nodes that `conf` no longer lists, and a change needs those until its second record.
  if (!now.members.empty() && now.former.empty()) stats_.members.set(now, settings_.processor.self);
}

void commit_actor::follow_files(const msg::members_files& files) {
  if (files.version != members_version_) return;
  auto lines = processor_.follow_files(files.list, env_.wall_ms(), effects_);
  if (lines.empty()) return;
  std::ranges::replace(lines, '\n', ' ');
  spdlog::info("the configuration files agree on a membership change; proposing " + lines);
}

void commit_actor::raise_level() {
  const bool bootstraps = settings_.marked_new && processor_.database().zxid() == 0;
  auto level = bootstraps ? releases_.allowed_by_present() : releases_.allowed();
  // Clients need containers before the last machine has migrated, and every release with `migrate in` supports this level.
  constexpr level_t migrated_level = 8;
  if (settings_.is_migrated) level = std::max(level, std::min(releases_.allowed_by_present(), migrated_level));
  processor_.on_allowed_level(level, env_.wall_ms(), effects_);
  found_ensemble();
}

void commit_actor::found_ensemble() {
  if (proposed_ensemble_id_ == 0) return;
  const auto applied = processor_.database().zxid();
  zab::ensemble_identity identity{proposed_ensemble_id_, 0, env_.wall_ms(), !settings_.marked_new && applied == 0};
  // It may be a member under a wrong file, so it gives way like a node that has bootstrapped itself.
  if (settings_.is_lone_clone) identity.automatic = true;
  if (applied != 0) identity.ancestors = inherited_.child(identity.id, applied).ancestors;
  identity.wanted_voters = wanted_voters_;
  processor_.found_ensemble(identity, effects_);
}

void commit_actor::announce_level() {
  auto level = processor_.database().level();
  if (is_tree_released_ || level == announced_level_) return;
  if (auto known = settings_.processor.known; level > known)
    return to_.supervisor.send(msg::fatal{.why = too_old_for(level, known), .cause = stop_cause::release_too_old});
  if (announced_level_ != 0 && level > announced_level_)
    spdlog::info(fmt::format(
        "the ensemble is at feature level {} now: releases without this feature level can no longer join", level));
  announced_level_ = level;
  stats_.ensemble_level = level;
  to_.checkpointer.send(msg::ensemble_level{level});
  to_.links.send(msg::ensemble_level{level});
  to_.broadcast.send(msg::ensemble_level{level});
}

void commit_actor::report_missing_level() {
  auto wanted = std::exchange(effects_.level_missing, level_t{0});
  if (wanted == 0 || !level_warnings_.is_due(env_.monotonic_ms())) return;
  auto why = releases_.obstacle(wanted);
  spdlog::warn(
      fmt::format("a request was refused (UNIMPLEMENTED): it needs feature level {}, and the ensemble is at {}: {}",
                  wanted, processor_.database().level(), why.empty() ? "it is about to be raised" : why));
}

void commit_actor::tell_feed() {
  auto zxid = processor_.database().zxid();
  if (!feed_waits_ || zxid <= *feed_waits_) return;
  feed_waits_.reset();
  to_.feed.send(msg::committed{zxid});
}

/// At most one line a second, which counts the others.
void commit_actor::log_client_warnings() {
  auto& warnings = effects_.log;
  if (unlogged_warnings_ == 0 && !warnings.empty()) first_unlogged_warning_ = std::move(warnings.front());
  unlogged_warnings_ += warnings.size();
  warnings.clear();
  if (unlogged_warnings_ == 0 || !client_warnings_.is_due(env_.monotonic_ms())) return;
  const auto others = std::exchange(unlogged_warnings_, 0) - 1;
  if (others != 0) first_unlogged_warning_ += fmt::format(" (and {} more warnings about clients)", others);
  spdlog::warn(first_unlogged_warning_);
}

void commit_actor::dispatch() {
  update_stats();  // before the replies, so that the metrics include whatever a client has been told
  if (processor_.database().zxid() != 0 && !std::exchange(announced_data_, true)) to_.links.send(msg::has_data{});
  auto& e = effects_;
  if (e.memory_refusals != 0) stats_.writes_refused += e.memory_refusals;
  if (e.level_missing != 0) report_missing_level();
  log_client_warnings();
  if (!e.audit.empty() && to_.audit) to_.audit(std::exchange(e.audit, {}));
  if (!e.questions.empty() && !to_.node_actors)  // the configuration names none
    for (auto& q : std::exchange(e.questions, {}))
      processor_.on_outcome(q.id, zk::err::no_node, "no actor '" + q.actor + "' of this node accepts requests", e);
  if (!e.questions.empty()) to_.node_actors.send(msg::questions{std::move(e.questions)});
  for (auto& step : e.kerberos) to_.kerberos.send(std::move(step));
  for (auto& order : e.mirror_orders) to_.mirror.send(std::move(order));
  if (e.limits) announce_limits(std::move(*e.limits));
  if (!e.throttled.empty()) send_to_all(to_.gateways, msg::throttled{std::move(e.throttled)});
  if (!e.stream.items.empty()) to_.notifier.send(std::move(e.stream));
  if (!e.proposals.empty()) stats_.prepared += e.proposals.size();
  if (!e.proposals.empty()) to_.broadcast.send(msg::proposals{epoch_, std::move(e.proposals)});
  if (!e.forward.empty()) to_.broadcast.send(msg::forwards{epoch_, std::move(e.forward)});
  if (!e.tree_sums.empty()) to_.broadcast.send(msg::tree_sums{std::move(e.tree_sums)});
  if (!e.sessions.empty()) to_.tracker.send(msg::session_changes{false, std::move(e.sessions)});
  e.clear();
  if (processor_.wants_turn() || !dumps_.empty()) turn_.ask(*this);
  resume_inputs();
}

void commit_actor::announce_limits(commit::tenant_limits limits) {
  spdlog::info(fmt::format("tenants with limits: {}", limits.size()));
  to_.notifier.send(msg::tenant_limits{std::move(limits)});
  tenant_reports_.reset();
}

void commit_actor::announce_sessions() {
  msg::session_changes all;
  all.reset = true;
  processor_.database().for_each_session([&](session_id id, const tree::database::session_info& s) {
    all.list.push_back({id, s.timeout_ms, true});
  });
  to_.tracker.send(std::move(all));
}

void commit_actor::checkpoint_if_due() {
  if (is_tree_released_) return;
  auto& db = processor_.database();
  const auto log_bytes = checkpoints_.log_bytes();
  const auto tree_bytes = db.memory_bytes();
  const auto part_bytes = checkpoint_parts_.bytes(tree_bytes);
  const bool collects = db.delta_size() >= settings_.checkpoints.entries && !checkpoint_parts_.has_begun() &&
                        !checkpoint_parts_.is_memory_short();
  if (collects && space_checks_.is_due(env_.monotonic_ms())) volumes_ = env_.volumes();
  const bool has_disk_room = collects && settings_.disk.may_defer_checkpoint(volumes_, tree_bytes);
  // Beside a tree of more than three eighths of the memory, the copies would cause the warning that it is nearly full.
  const bool has_room = has_disk_room && tree_bytes / 12 <= part_bytes / 5;
  if (deletes_.wants_checkpoint()) checkpoints_.want(true, health::unlimited);
  if (!checkpoints_.begins(db.delta_size(), tree_bytes, has_room ? part_bytes / 4 * 3 : 0)) return;
  if (checkpoint_parts_.has_begun()) spool_if_outrun();
  // Copies take twice their size while they become rows. A tree of more than half of the memory may not leave room for that.
  const auto copy_bytes = tree_bytes / 4 > part_bytes ? part_bytes / 2 : part_bytes;
  std::optional<tree::state_changes> changes;
  if (spool_)
    changes = spool_->fill(db);
  else if (collects || collector_.has_begun())
    changes = collector_.collect(db, copy_bytes);
  else
    changes = db.take_changes(part_bytes, settings_.checkpoints.page_bytes);
  if (!changes) {
    checkpoints_.continues();
    checkpoints_.written();
    return turn_.ask(*this);
  }
  const bool partial = changes->partial();
  deletes_.reset();
  // The log writer passes it on once the log on disk has caught up with the tree.
  to_.log_writer.send(msg::checkpoint{std::move(*changes), std::exchange(spool_, nullptr)});
  if (!partial) return checkpoint_parts_.reset();
  checkpoints_.continues();
  checkpoint_parts_.on_partial(part_bytes, log_bytes);
}

void commit_actor::spool_if_outrun() {
  const auto& db = processor_.database();
  const auto whole_bytes =
      tree::checkpoint_cost(db.memory_bytes(), db.node_count() + db.delta_size(), settings_.checkpoints.page_bytes);
  const auto volumes = env_.volumes();
  if (!checkpoint_parts_.needs_spool(whole_bytes, settings_.disk.outrun_log_bytes(volumes))) return;
  spdlog::warn(
      "clients change znodes faster than the checkpoint is written; slowing them down to finish it. If this recurs, "
      "increase `memory` or use a faster disk");
  checkpoint_parts_.reset();
  // Small parts keep the steps short.
  spool_ = std::make_unique<persistence::checkpoint_spool>(env_.scratch_file(), 8 * settings_.chunk_bytes,
                                                           settings_.disk.spool_bytes(volumes));
}

void commit_actor::announce_hold() {
  const auto& hold = processor_.hold();
  stats_.is_held = hold.has_value();
  stats_.has_returned = hold && hold->has_returned;
  if (std::exchange(was_held_, hold.has_value()) != hold.has_value()) to_.tracker.send(msg::expiry_paused{was_held_});
}

/// The clients must be released even if the command has died, or ZooKeeper would expire their sessions.
void commit_actor::probe_zookeeper() {
  const auto& hold = processor_.hold();
  if (!hold || hold->has_returned || !to_.zookeeper_probe || std::exchange(awaits_probe_, true)) return;
  to_.zookeeper_probe.send(msg::export_probe{*hold});
}

void commit_actor::update_stats() {
  if (is_tree_released_) return;
  announce_hold();
  auto& db = processor_.database();
  stats_.zxid = db.zxid();
  stats_.node_count = db.node_count() + 1;  // ZooKeeper's count has the root twice
  stats_.ephemerals_count = db.ephemeral_count();
  stats_.data_size = db.data_size();
  stats_.tree_bytes = db.memory_bytes();
  tree_memory_.on_step(to_.resources, db.memory_bytes());
  reply_memory_.on_step(to_.resources, processor_.unsent_reply_bytes());
  oversized_value_.on_step(to_.resources, db.oversized_value_bytes());
  stats_.sessions = db.session_count();
  stats_.local_sessions = processor_.local_sessions();
  if (processor_.read_only() && !was_read_only_)
    spdlog::warn("no leader can be found: serving only read-only clients (read-only-mode)");
  was_read_only_ = processor_.read_only();
  stats_.read_only = was_read_only_;
  for (auto& warning : db.take_quota_warnings()) spdlog::warn(warning);
}

}  // namespace troupe::actors
