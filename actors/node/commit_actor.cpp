#include "actors/node/commit_actor.hpp"

#include <openssl/rand.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <caf/send.hpp>
#include <stdexcept>
#include <utility>

#include "actors/config/credentials.hpp"
#include "actors/config/memory_limit.hpp"
#include "actors/peer/secret.hpp"
#include "cluster/members/member_lines.hpp"

namespace troupe::actors {

namespace {

using requeued_atom = caf::atom_constant<caf::atom("requeued")>;

/// A checkpoint is also due when so many entries changed: collecting them is done in one turn of the I/O thread.
constexpr std::size_t max_delta_entries = 20'000;
/// A disk takes so much in some milliseconds.
constexpr std::uint64_t max_growth_bytes = std::uint64_t{2} << 20;

persistence::checkpoint_limits limits_of(const node_config& c) {
  return {.transactions = c.snapshot_distance,
          .bytes = c.snapshot_distance_bytes,
          .entries = max_delta_entries,
          .growth = max_growth_bytes};
}

/// As ZooKeeper: so long a search for a leader is no election any more.
constexpr std::int64_t shortest_search_ms = 2'000;

/// ZooKeeper's clients leave a server that is silent for two thirds of their timeout, of which 4 s is the shortest.
constexpr std::int64_t patience_without_leader_ms = 2'500;

std::string random_bytes() {
  std::array<unsigned char, 32> bytes{};
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1)
    throw std::runtime_error("OpenSSL has no random bytes for SASL");
  return {bytes.begin(), bytes.end()};
}

void read_accounts(const node_config& c, commit::settings& to) {
  auto server = sasl_credentials_of(c);
  to.users = std::move(server.users);
  to.accepts_kerberos = !server.keytab.empty();
  to.super_digest = c.super_digest;
  to.x509_super_user = c.x509_super_user;
  to.sasl_super_users = c.more_sasl_super_users;
  if (!c.sasl_super_user.empty()) to.sasl_super_users.push_back(c.sasl_super_user);
}

commit::settings commit_settings_of(const node_config& c, zxid_t committed) {
  commit::settings s;
  s.committed_at_start = committed;
  s.self = c.id;
  s.tick_ms = static_cast<std::int32_t>(c.tick_ms);
  s.min_session_timeout_ms = static_cast<std::int32_t>(c.min_session_timeout_ms);
  s.max_session_timeout_ms = static_cast<std::int32_t>(c.max_session_timeout_ms);
  s.max_request = static_cast<std::int32_t>(c.max_request_bytes);
  s.container_check_interval_ms = c.container_check_interval_ms;
  s.max_ephemeral_bytes = c.max_ephemeral_bytes;
  s.closing_bytes = c.closing_bytes;
  s.enforces_quotas = c.enforces_quotas;
  s.patience_without_leader_ms = patience_without_leader_ms;
  s.enforced_schemes = c.enforced_schemes;
  s.audits = !c.audit_file.empty();
  s.digest_algorithm = c.digest_algorithm;
  s.accepts_digest = c.digest_auth;
  s.skips_acls = c.skips_acls;
  s.ensemble_names = c.ensemble_auth_names;
  s.allows_failed_sasl = c.allows_failed_sasl;
  s.allows_reconfig = c.reconfig;
  read_accounts(c, s);
  s.nonce_secret = random_bytes();
  if (c.read_only_mode) s.read_only_after_ms = std::max(c.tick_ms, shortest_search_ms);
  s.linearizable_reads = c.linearizable_reads;
  s.local_sessions = c.local_sessions;
  s.upgrades_local_sessions = c.upgrades_local_sessions;
  s.known = c.known_level;
  s.max_identities = c.max_identities;
  s.listed_members = c.listed_ports();
  s.clickhouse_keeper = c.clickhouse_keeper;
  s.limits = c.limits;
  if (c.write_window_bytes != 0) s.write_window_bytes = c.write_window_bytes;
  if (c.memory_bytes != 0) s.max_queued_write_bytes = std::min(s.max_queued_write_bytes, c.memory_bytes / 4);
  fit_to_memory(s, c.memory_bytes);
  s.alone = c.alone();
  s.takes_mirror_orders = c.mirrors();
  if (!c.link_secret.empty()) s.operator_token = peer::operator_token(link_secret_of(c), c.ensemble);
  return s;
}

commit::roll_call roll_call_of(const node_config& c) {
  std::vector<node_id> members;
  for (auto& m : c.members) members.push_back(m.id);
  return {c.id, {c.known_level, c.max_level}, members};
}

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

/// Requests that need a higher level come one after the other; the log says it now and then.
constexpr std::int64_t level_log_ms = 10'000;

}  // namespace

void reload_accounts(const caf::actor& to, const node_config& fresh) {
  commit::settings accounts;
  read_accounts(fresh, accounts);
  caf::anon_send(to, box(std::move(accounts)));
}

commit_actor::commit_actor(caf::actor_config& cfg, caf::execution_unit* host, context_ptr ctx,
                           std::unique_ptr<tree::database> db, zxid_t committed)
    : io::pinned_actor(cfg, host),
      ctx_(std::move(ctx)),
      processor_(commit_settings_of(ctx_->config, committed), std::move(db), ctx_->wall_ms(), ctx_->types),
      releases_(roll_call_of(ctx_->config)),
      checkpoints_(limits_of(ctx_->config)) {}

caf::behavior commit_actor::make_behavior() {
  stop_node_on_exception(this, ctx_, "commit");
  processor_.on_client_address(ctx_->config.id, ctx_->config.clients());
  announce_sessions();
  announce_level();
  update_stats();
  return {
      [this](boxed<request_batch>& batch) { on_requests(std::move(batch)); },
      [this](requeued_atom, boxed<request_batch>& batch) {
        --requeued_batches_;
        run_requests(batch);
      },
      [this](boxed<msg::local>& m) { on_local(m); },
      [this](turn_atom) { take_turn(); },
      [this](boxed<msg::expired>& m) {
        in_order([this, m] { processor_.on_expired(m->list, ctx_->wall_ms(), effects_); });
      },
      [this](boxed<msg::replaced>& m) { in_order([this, m] { on_replaced(std::move(m->database)); }); },
      [this](boxed<msg::peer_release>& m) { on_release(*m); },
      [this](boxed<msg::members>& m) { in_order([this, m] { on_members(m->now); }); },
      [this](boxed<msg::checkpointed>&) {
        checkpoints_.written();
        checkpoint_if_due();
      },
      [this](boxed<msg::states_wanted>& m) {
        for (const auto& w : m->list)
          in_order([this, w] { processor_.on_state_wanted(w.conn, w.number, w.serial, effects_); });
      },
      [this](boxed<msg::read_past_records>& m) { send(ctx_->log_writer, std::move(m)); },
      [this](boxed<msg::past_records>& m) {
        const auto next_read = processor_.add_acls(*m);
        if (!next_read) return send(ctx_->notifier, std::move(m));
        send(ctx_->log_writer, box(msg::read_past_records{*next_read, ctx_->config.chunk_bytes}));
      },
      [this](boxed<msg::committed_wanted>& m) {
        feed_waits_ = m->after;
        tell_feed();
      },
      [this](boxed<msg::progress_wanted>&) {
        const auto& db = processor_.database();
        // Backups read the log from disk, and the tree may be ahead of that.
        const auto logged = std::min<zxid_t>(db.zxid(), ctx_->stats.commit_point);
        send(ctx_->backup,
             box(msg::progress{role_, standalone_, logged, has_legacy_backup_worker(db), estimated_tree_bytes(db)}));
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
        send(ctx_->notifier, std::move(m));
      },
      [this](boxed<msg::tenant_limits>& m) {
        processor_.on_configured_limits(std::move(m->list), effects_);
        dispatch();
      },
      [this](boxed<msg::space>& m) {
        checkpoints_.on_space(m->low, m->free);
        checkpoint_if_due();
      },
      [this](boxed<msg::tick>&) {
        unless_role_changes(0, [this] {
          send(ctx_->tracker, box(msg::touched{processor_.take_touched(), false}));  // its tick, too
          processor_.on_tick(ctx_->wall_ms(), effects_);
          admin::publish_traffic(ctx_->stats.dashboard, processor_.traffic());
        });
        publish_tenant_report();
      },
  };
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

void commit_actor::add_input(ordered_inputs::input input) {
  const bool is_first = inputs_.empty();
  inputs_.push(std::move(input));
  if (!is_first && !inputs_.is_overfull()) return;  // a turn is due already
  do {
    begin_step();
    run_inputs();
    dispatch();
  } while (inputs_.is_overfull());
}

void commit_actor::run_inputs() {
  while (!inputs_.empty() && !processor_.is_budget_spent()) inputs_.run_first();
}

void commit_actor::take_turn() {
  turn_.begin();
  collect_dump();
  begin_step();
  // Either kind of work can spend the whole budget, so each is first in turn.
  inputs_go_first_ = !inputs_go_first_;
  if (inputs_go_first_) run_inputs();
  processor_.resume(ctx_->wall_ms(), effects_);
  run_inputs();
  dispatch();
}

// ---- requests

/// The leader's frames pass through the broadcast actor, so they arrive here after the requests that were read in the same
/// turn of the I/O thread. A follower therefore sends requests to the end of its mailbox once, and reads see those frames.
void commit_actor::on_requests(boxed<request_batch> batch) {
  if (role_ != commit::role::following && requeued_batches_ == 0) return run_requests(batch);
  ++requeued_batches_;
  send(this, requeued_atom::value, std::move(batch));
}

void commit_actor::run_requests(const boxed<request_batch>& batch) {
  unless_role_changes(batch->bytes.size(),
                      [this, batch] { processor_.on_requests(*batch, ctx_->wall_ms(), effects_); });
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
  const auto now_us = ctx_->around->monotonic_us();
  while (next < ops.size() && !processor_.is_budget_spent() && apply(ops[next])) {
    ++next;
    next_item_ = 0;
  }
  if (const auto last = processor_.database().zxid(); last > before) ctx_->stats.committed.add({last, now_us, now_us});
  found_ensemble();
  if (role_ == commit::role::leading) processor_.bind_instances(ctx_->wall_ms(), effects_);
  dispatch();
  announce_level();
  tell_feed();
  checkpoint_if_due();
  return next == ops.size();
}

bool commit_actor::apply(zab::local_op& op) {
  if (auto* d = std::get_if<zab::deliver>(&op)) {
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
    processor_.on_forwarded(f->from, f->list, ctx_->wall_ms(), effects_);
  } else if (auto* in_step = std::get_if<zab::in_step>(&op)) {
    processor_.on_in_step(std::move(in_step->nodes), std::move(in_step->synchronized));
  } else if (auto* end = std::get_if<zab::end_member_change>(&op)) {
    processor_.on_end_of_member_change(end->transaction, effects_);
  } else if (auto* limits = std::get_if<health::write_limits>(&op)) {
    processor_.on_space(limits->space_low);
    processor_.on_tree_limit(limits->tree_limit_bytes, limits->tree_limit_node);
  } else if (auto* r = std::get_if<zab::role_change>(&op)) {
    role_ = r->mirrors() ? commit::role::looking : r->role;  // Backups begin when the history is the ensemble's own.
    epoch_ = r->epoch;
    if (role_ == commit::role::leading && proposed_ensemble_id_ != 0) inherited_ = ctx_->around->inherited_history();
    processor_.on_role(r->role, effects_, r->epoch, r->mirrors());
    raise_level();
  }
  return true;
}

void commit_actor::on_replaced(std::unique_ptr<tree::database> database) {
  processor_.on_database(std::move(database), effects_);
  checkpoints_.replaced();
  effects_.sessions.clear();
  dispatch();
  announce_sessions();
  announce_level();
  tell_feed();
}

/// A dump has a budget of its own, so that neither it nor the clients starve the other.
void commit_actor::collect_dump() {
  if (dumps_.empty()) return;
  auto& first = dumps_.front();
  if (!first.collector.collect(processor_.database(), ctx_->config.step_work, first.report->data.ephemerals)) return;
  send(ctx_->tracker, std::move(first.report));
  dumps_.pop_front();
}

void commit_actor::on_release(const msg::peer_release& m) {
  if (m.ensemble > ctx_->config.known_level)
    return send(ctx_->supervisor, box(msg::fatal{too_old_for(m.ensemble, ctx_->config.known_level)}));
  begin_step();
  processor_.on_client_address(m.peer, m.clients);
  m.up ? releases_.came(m.peer, m.says) : releases_.left(m.peer);
  raise_level();
  dispatch();
}

void commit_actor::on_members(const zab::membership& now) {
  processor_.on_members(now);
  standalone_ = now.members.size() == 1 && now.find(ctx_->config.id) != nullptr;
  // A node without a peer address has no members to write down.
  const bool needs_identity = now.identity.id == 0 && ctx_->config.peer_address;
  proposed_ensemble_id_ = needs_identity ? std::max<std::uint64_t>(ctx_->around->random_number(), 1) : 0;
  std::vector<node_id> ids;
  for (auto& m : now.members) ids.push_back(m.id);
  releases_.set_members(ids);
  ctx_->stats.voters = now.voters();
  ctx_->stats.members.set(members::with_listed_ports(now, ctx_->config.listed_ports()), ctx_->config.id);
  raise_level();
  dispatch();
}

void commit_actor::raise_level() {
  const bool bootstraps = ctx_->marked_new && processor_.database().zxid() == 0;
  const auto level = bootstraps ? releases_.allowed_by_present() : releases_.allowed();
  processor_.on_allowed_level(level, ctx_->wall_ms(), effects_);
  found_ensemble();
}

void commit_actor::found_ensemble() {
  if (proposed_ensemble_id_ == 0) return;
  const auto applied = processor_.database().zxid();
  zab::ensemble_identity identity{proposed_ensemble_id_, 0, ctx_->wall_ms(), !ctx_->marked_new && applied == 0};
  if (applied != 0) identity.ancestors = inherited_.child(identity.id, applied).ancestors;
  processor_.found_ensemble(identity, effects_);
}

void commit_actor::announce_level() {
  auto level = processor_.database().level();
  if (level == announced_level_) return;
  if (auto known = ctx_->config.known_level; level > known)
    return send(ctx_->supervisor, box(msg::fatal{too_old_for(level, known)}));
  if (announced_level_ != 0 && level > announced_level_)
    spdlog::info(fmt::format(
        "the ensemble is at feature level {} now: releases without this feature level can no longer join", level));
  announced_level_ = level;
  ctx_->stats.ensemble_level = level;
  send(ctx_->checkpointer, box(msg::ensemble_level{level}));
  send(ctx_->links, box(msg::ensemble_level{level}));
}

void commit_actor::report_missing_level() {
  auto wanted = std::exchange(effects_.level_missing, level_t{0});
  auto now_ms = ctx_->monotonic_ms();
  if (wanted == 0 || now_ms < level_log_again_ms_) return;
  level_log_again_ms_ = now_ms + level_log_ms;
  auto why = releases_.obstacle(wanted);
  spdlog::warn(
      fmt::format("a request was refused (UNIMPLEMENTED): it needs feature level {}, and the ensemble is at {}: {}",
                  wanted, processor_.database().level(), why.empty() ? "it is about to be raised" : why));
}

void commit_actor::tell_feed() {
  auto zxid = processor_.database().zxid();
  if (!feed_waits_ || zxid <= *feed_waits_) return;
  feed_waits_.reset();
  send(ctx_->feed, box(msg::committed{zxid}));
}

void commit_actor::dispatch() {
  update_stats();  // before the replies, so that the metrics include whatever a client has been told
  auto& e = effects_;
  if (e.level_missing != 0) report_missing_level();
  for (auto& line : std::exchange(e.log, {})) {
    if (ctx_->monotonic_ms() < log_again_ms_) break;  // clients must not fill the log
    log_again_ms_ = ctx_->monotonic_ms() + 1'000;
    spdlog::warn(line);
  }
  if (!e.audit.empty() && ctx_->audit) ctx_->audit->add(std::exchange(e.audit, {}));
  if (!e.questions.empty() && !ctx_->node_actors)  // the configuration names none
    for (auto& q : std::exchange(e.questions, {}))
      processor_.on_outcome(q.id, zk::err::no_node, "no actor '" + q.actor + "' of this node accepts requests", e);
  if (!e.questions.empty()) send(ctx_->node_actors, box(msg::questions{std::move(e.questions)}));
  for (auto& step : e.kerberos) send(ctx_->kerberos, box(std::move(step)));
  for (auto& order : e.mirror_orders) send(ctx_->mirror, box(std::move(order)));
  if (e.limits) announce_limits(std::move(*e.limits));
  if (!e.throttled.empty()) announce_throttled(std::move(e.throttled));
  if (!e.stream.items.empty()) send(ctx_->notifier, box(std::move(e.stream)));
  if (!e.proposals.empty()) ctx_->stats.dashboard.prepared += e.proposals.size();
  if (!e.proposals.empty()) send(ctx_->broadcast, box(msg::proposals{epoch_, std::move(e.proposals)}));
  if (!e.forward.empty()) send(ctx_->broadcast, box(msg::forwards{epoch_, std::move(e.forward)}));
  if (!e.tree_sums.empty()) send(ctx_->broadcast, box(msg::tree_sums{std::move(e.tree_sums)}));
  if (!e.sessions.empty()) send(ctx_->tracker, box(msg::session_changes{false, std::move(e.sessions)}));
  e.clear();
  if (processor_.wants_turn() || !inputs_.empty() || !dumps_.empty()) turn_.ask(*this);
}

void commit_actor::announce_limits(commit::tenant_limits limits) {
  spdlog::info(fmt::format("tenants with limits: {}", limits.size()));
  send(ctx_->notifier, box(msg::tenant_limits{std::move(limits)}));
  next_tenant_report_ms_ = 0;
}

void commit_actor::announce_throttled(std::vector<commit::throttle_change> changes) {
  const auto message = box(msg::throttled{std::move(changes)});  // one for all: nobody changes it
  for (const auto& gateway : ctx_->gateways()) send(gateway, message);
}

void commit_actor::publish_tenant_report() {
  constexpr std::int64_t interval_ms = 1'000;
  const auto now_ms = ctx_->monotonic_ms();
  if (now_ms < next_tenant_report_ms_) return;
  next_tenant_report_ms_ = now_ms + interval_ms;
  ctx_->stats.tenants.set(processor_.report_tenants());
}

void commit_actor::announce_sessions() {
  msg::session_changes all;
  all.reset = true;
  processor_.database().for_each_session([&](session_id id, const tree::database::session_info& s) {
    all.list.push_back({id, s.timeout_ms, true});
  });
  send(ctx_->tracker, box(std::move(all)));
}

void commit_actor::checkpoint_if_due() {
  auto& db = processor_.database();
  if (!checkpoints_.begins(db.delta_size(), db.data_size())) return;
  // The log writer passes it on once the log on disk has caught up with the tree.
  send(ctx_->log_writer, box(msg::checkpoint{db.take_changes()}));
}

void commit_actor::update_stats() {
  auto& db = processor_.database();
  auto& s = ctx_->stats;
  s.zxid = db.zxid();
  s.node_count = db.node_count() + 1;  // ZooKeeper's count has the root twice
  s.ephemerals_count = db.ephemeral_count();
  s.data_size = db.data_size();
  s.resources.tree_bytes = db.memory_bytes();
  s.sessions = db.session_count();
  s.local_sessions = processor_.local_sessions();
  if (processor_.read_only() && !s.read_only)
    spdlog::warn("no leader can be found: serving only read-only clients (read-only-mode)");
  s.read_only = processor_.read_only();
  for (auto& warning : db.take_quota_warnings()) spdlog::warn(warning);
}

}  // namespace troupe::actors
