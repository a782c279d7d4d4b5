#include "actors/commit_actor.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "base/hex.hpp"
#include "cluster/commit/ask_by_create.hpp"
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

std::uint64_t estimated_tree_bytes(const tree::database& db) {
  constexpr std::uint64_t bytes_per_znode = 128;  // besides its path and data
  return db.data_size() + bytes_per_znode * db.node_count();
}

}  // namespace

commit_actor::commit_actor(caf::actor_config& cfg, caf::execution_unit* host, commit_settings settings,
                           const environment& env, commit_files& files, commit_stats& stats, event_log events,
                           std::unique_ptr<tree::database> db)
    : isolated_actor(cfg, host, "commit"),
      settings_(std::move(settings)),
      env_(env),
      stats_(stats),
      events_(events),
      processor_(settings_.processor, std::move(db), env.wall_ms(), settings_.types),
      setup_(settings_.setup),
      checkpoints_(settings_.checkpoints,
                   {[&env] { return env.volumes(); }, [&files] { return files.open_scratch_file(); }},
                   processor_.database(), env.monotonic_us()) {}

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
        checkpoints_.set_snapshot_queued(true);
        in_order([this, last_chunk] {
          checkpoints_.set_snapshot_queued(false);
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
        checkpoints_.on_accepted();
        advance_checkpoint();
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
      [this](boxed<msg::subtree_wanted>& m) {
        in_order([this, m] {
          with_tree([this, m] {
            m->reply_to.send(subtree_copies_.next_part(processor_.database(), *m, settings_.step_work / 2 + 1));
          });
        });
      },
      [this](boxed<msg::subtree_unwanted>& m) {
        in_order([this, m] { with_tree([this, m] { subtree_copies_.drop(m->life); }); });
      },
      [this](boxed<msg::progress_wanted>& m) {
        with_tree([this, m] {
          const auto& db = processor_.database();
          // Backups read the log from disk, and the tree may be ahead of that.
          const auto logged = std::min<zxid_t>(db.zxid(), m->commit_point);
          to_.backup.send(
              msg::progress{role_, setup_.is_standalone(), logged, estimated_tree_bytes(db), db.zxid(), db.sum()});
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
        in_order([this, m] {
          if (m->is_served) return processor_.on_export_served(m->hold.began, effects_);
          processor_.on_tls_successor(m->hold.began, m->has_tls_server, effects_);
        });
      },
      [this](boxed<commit::settings>& fresh) {
        processor_.replace_accounts(*fresh, effects_);
        dispatch();
      },
      [this](boxed<doors::deployed_history>& history) {
        processor_.on_deployed_history(std::move(*history), effects_);
        dispatch();
      },
      [this](boxed<msg::refused_newcomers>& m) { processor_.on_refused_newcomers(std::move(m->reasons)); },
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
        checkpoints_.on_request(m->is_wanted, m->room_bytes);
        advance_checkpoint();
      },
      [this](boxed<msg::delete_limit>& m) { checkpoints_.on_own_delete_limit(m->bytes); },
      [this](boxed<msg::free_memory>& free) {
        processor_.fit_to_free_memory(free->left_bytes, free->request_bytes != 0 ? free->request_bytes : SIZE_MAX);
        processor_.on_pool(free->pool);
        if (processor_.wants_turn()) turn_.ask(*this);
        inputs_.fit_to_free_memory(free->bytes);
        checkpoints_.on_free_memory(free->bytes);
      },
      [this](boxed<msg::tick>&) {
        unless_role_changes(0, [this] {
          if (is_tree_released_) return;                                     // A tick could start read-only mode.
          to_.tracker.send(msg::touched{processor_.take_touched(), false});  // its tick, too
          processor_.on_tick(env_.wall_ms(), effects_);
          admin::publish_traffic(stats_, processor_.traffic());
        });
        probe_zookeeper();
        if (to_.node_actors && !is_tree_released_) announce_zxid(processor_.database().zxid());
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
  return checkpoints_.waits_for_spool() && !inputs_.has_barrier() && !inputs_.is_overfull();
}

/// On the leader this slows the clients down, because only a window of transactions may be unapplied. A change of role waits too, or a
/// node that lags would apply all of its deletes at once.
bool commit_actor::waits_for_checkpoint() const {
  return checkpoints_.holds_back_deletes(env_.monotonic_us()) && !inputs_.is_overfull();
}

/// Inputs that wait for the checkpoint ask for no turn. The next tick looks at them again.
void commit_actor::resume_inputs() {
  if (!inputs_.empty() && !waits_for_checkpoint()) turn_.ask(*this);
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
  if (checkpoints_.is_copying()) advance_checkpoint();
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
  if (!m->proposed.empty()) last_proposed_ = m->proposed.back().zxid;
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
  const auto now_us = env_.monotonic_us();
  while (next < ops.size() && !processor_.is_budget_spent() && apply(ops[next], now_us)) {
    ++next;
    next_item_ = 0;
  }
  if (const auto last = processor_.database().zxid(); last > before) stats_.committed.add({last, now_us, now_us});
  found_ensemble();
  if (role_ == commit::role::leading) processor_.bind_instances(env_.wall_ms(), effects_);
  dispatch();
  announce_level();
  tell_feed();
  if (!checkpoints_.can_pause(processor_.database())) advance_checkpoint();
  return next == ops.size();
}

bool commit_actor::apply(zab::local_op& op, std::int64_t now_us) {
  if (auto* d = std::get_if<zab::deliver>(&op)) {
    if (is_tree_released_) return true;  // The new tree contains these transactions.
    const auto& db = processor_.database();
    const auto first = next_item_;
    const auto znodes_before = db.node_count();
    checkpoints_.before_applying(db);
    if (first == 0) subtree_copies_.before_applying(db, d->committed);
    next_item_ = processor_.on_committed(d->committed, effects_, first);
    checkpoints_.after_applying(db, std::span(d->committed).subspan(first, next_item_ - first), znodes_before, now_us);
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
    processor_.on_space(limits->space_low);
    processor_.on_tree_limit(limits->tree_limit_bytes, limits->tree_limit_node, limits->tree_ceiling_bytes);
    checkpoints_.on_followers_delete_limit(limits->delete_bytes);
  } else if (auto* r = std::get_if<zab::role_change>(&op)) {
    on_role(*r);
  }
  return true;
}

void commit_actor::on_role(const zab::role_change& now) {
  role_ = now.mirrors() ? commit::role::looking : now.role;  // Backups begin when the history is the ensemble's own.
  epoch_ = now.epoch;
  checkpoints_.on_role(role_ == commit::role::leading);
  if (role_ == commit::role::leading) {
    if (setup_.needs_identity()) setup_.inherit(env_.inherited_history(), env_.wanted_voters());
    processor_.set_epoch_id(std::max<epoch_id>(static_cast<epoch_id>(env_.random_number()), 1));
    allow_level();
  }
  processor_.on_role(now.role, effects_, now.epoch, now.mirrors(), now.transfers);
  found_ensemble();
}

/// The whole checkpoint has arrived, so the old tree is not needed again: the node either installs the new one or stops.
void commit_actor::release_tree() {
  is_tree_released_ = true;
  checkpoints_.drop_copies();
  processor_.on_database(std::make_unique<tree::database>(), effects_);
  processor_.on_role(commit::role::looking, effects_, epoch_, false);  // This ends read-only mode.
  stats_.read_only = false;
}

void commit_actor::on_replaced(std::unique_ptr<tree::database> database) {
  is_tree_released_ = false;
  processor_.on_database(std::move(database), effects_);
  checkpoints_.on_tree_replaced();
  subtree_copies_.on_tree_replaced();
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
  if (!setup_.supports(m.ensemble)) return stop_as_too_old(m.ensemble);
  begin_step();
  processor_.on_client_address(m.peer, m.clients);
  setup_.on_peer(m.peer, m.up, m.says);
  raise_level();
  dispatch();
}

void commit_actor::on_members(const zab::membership& now) {
  processor_.on_members(now);
  setup_.on_members(now, env_.random_number());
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
  if (!setup_.is_current(files.version)) return;
  auto lines = processor_.follow_files(files.list, env_.wall_ms(), effects_);
  if (lines.empty()) return;
  std::ranges::replace(lines, '\n', ' ');
  spdlog::info("the configuration files agree on a membership change; proposing " + lines);
}

void commit_actor::allow_level() {
  processor_.on_level_offer(setup_.offer());
  processor_.on_allowed_level(setup_.allowed_level(), env_.wall_ms(), effects_);
}

void commit_actor::raise_level() {
  allow_level();
  found_ensemble();
}

void commit_actor::found_ensemble() {
  if (setup_.needs_identity())
    processor_.found_ensemble(setup_.identity(processor_.database().zxid(), env_.wall_ms()), effects_);
}

void commit_actor::announce_level() {
  using change = commit::ensemble_setup::level_change;
  if (is_tree_released_) return;
  const auto level = processor_.database().level();
  const auto found = setup_.on_level(level);
  if (found == change::none) return;
  if (found == change::unsupported) return stop_as_too_old(level);
  if (found == change::raised)
    spdlog::info(fmt::format(
        "the ensemble is at feature level {} now: releases without this feature level can no longer join", level));
  stats_.ensemble_level = level;
  to_.checkpointer.send(msg::ensemble_level{level});
  to_.links.send(msg::ensemble_level{level});
}

void commit_actor::stop_as_too_old(level_t level) {
  to_.supervisor.send(
      msg::fatal{.why = too_old_for(level, settings_.processor.known), .cause = stop_cause::release_too_old});
}

void commit_actor::tell_feed() {
  auto zxid = processor_.database().zxid();
  if (!feed_waits_ || zxid <= *feed_waits_) return;
  feed_waits_.reset();
  to_.feed.send(msg::committed{zxid});
}

/// The questions wait until their actors have reached the zxid that is announced before them. A learner may acknowledge a write before
/// the leader has applied it, so a question that a learner may have forwarded also waits for the proposals.
void commit_actor::send_questions() {
  const auto may_be_forwarded = [this](const commit::question& one) {
    return std::ranges::count(settings_.processor.leader_only_actors, commit::actor_name_in(one.actor)) != 0;
  };
  const bool awaits_proposals =
      epoch_of(last_proposed_) == epoch_ && std::ranges::any_of(effects_.questions, may_be_forwarded);
  announce_zxid(std::max(processor_.database().zxid(), awaits_proposals ? last_proposed_ : 0));
  to_.node_actors.send(msg::questions{std::move(effects_.questions)});
}

void commit_actor::announce_zxid(zxid_t zxid) {
  if (std::exchange(announced_zxid_, zxid) != zxid) to_.node_actors.send(msg::committed{zxid});
}

void commit_actor::log_warnings() {
  if (const auto wanted = std::exchange(effects_.level_missing, level_t{0}); wanted != 0)
    if (const auto line = setup_.on_refused_request(wanted, processor_.database().level(), env_.monotonic_ms()))
      spdlog::warn(*line);
  client_warnings_.add(effects_.log);
  if (client_warnings_.empty()) return;
  if (const auto line = client_warnings_.take_line(env_.monotonic_ms())) spdlog::warn(*line);
}

void commit_actor::report_clients_ahead() {
  for (const auto& client : effects_.clients_ahead) {
    if (client.session == 0) continue;
    events_.add_of_session(
        client.session,
        fmt::format("was refused: its client at {} has seen zxid {}, but the data of this node ends at {}",
                    client.address, to_hex(client.seen_zxid), to_hex(processor_.database().zxid())));
  }
  // A client logs in only after it has connected. On a node that demands a login, an anonymous client must not be able to
  // degrade the status, so the finding needs ports that admit no client without a certificate.
  if (!settings_.processor.enforced_schemes.empty() && !settings_.processor.demands_certificates) return;
  stats_.last_client_ahead.set(effects_.clients_ahead.back());
  stats_.clients_ahead += effects_.clients_ahead.size();
}

void commit_actor::dispatch() {
  update_stats();  // before the replies, so that the metrics include whatever a client has been told
  if (processor_.database().zxid() != 0 && !std::exchange(announced_data_, true)) to_.links.send(msg::has_data{});
  auto& e = effects_;
  if (e.memory_refusals != 0) stats_.writes_refused += e.memory_refusals;
  log_warnings();
  if (!e.clients_ahead.empty()) report_clients_ahead();
  if (!e.audit.empty() && to_.audit) to_.audit(std::exchange(e.audit, {}));
  if (!e.questions.empty() && !to_.node_actors)  // the configuration names none
    for (auto& q : std::exchange(e.questions, {}))
      processor_.on_outcome(q.id, zk::err::no_node, "no actor '" + q.actor + "' of this node accepts requests", e);
  if (!e.questions.empty()) send_questions();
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
  processor_.database().for_each_session(
      [&](session_id id, const tree::database::session_info& s) { all.list.push_back({id, s.timeout_ms, true}); });
  to_.tracker.send(std::move(all));
}

void commit_actor::advance_checkpoint() {
  if (is_tree_released_) return;
  auto step = checkpoints_.advance(processor_.database(), env_.monotonic_us());
  if (step.began_spool)
    spdlog::warn(
        "clients change znodes faster than the checkpoint is written; slowing them down to finish it. If this recurs, "
        "increase `memory` or use a faster disk");
  if (step.wants_turn) turn_.ask(*this);
  // The log writer passes it on once the log on disk has caught up with the tree.
  if (step.changes) to_.log_writer.send(msg::checkpoint{std::move(*step.changes), std::move(step.earlier_parts)});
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
  if (processor_.withdrawal() != shown_withdrawal_) {
    shown_withdrawal_ = processor_.withdrawal();
    stats_.withdrawal.set(shown_withdrawal_);
  }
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
