/// Wires the parts of the commit processor together, and hands each event to the parts that it concerns.

#include "cluster/commit/commit_processor.hpp"

#include <stdexcept>
#include <utility>

#include "cluster/commit/clients/withdrawal_guard.hpp"
#include "cluster/commit/pipeline/delayed_zxid.hpp"
#include "cluster/commit/pipeline/failover.hpp"
#include "cluster/commit/pipeline/transaction_applier.hpp"
#include "cluster/commit/tenants/throttle.hpp"
#include "cluster/tree/look_ahead.hpp"

namespace troupe::commit {

using tree::likely_path;
using tree::look_ahead;

namespace {

/// Request ids start at the boot time with room for a million requests each millisecond, so that no later life of this
/// node uses one again.
constexpr int request_id_shift = 20;

}  // namespace

void effects::clear() {
  stream.bytes.clear();
  stream.text.clear();
  stream.bodies.clear();
  stream.items.clear();
  stream.acls.clear();
  stream.change_acls.clear();
  stream.creds.clear();
  stream.subscriptions.clear();
  stream.transactions.clear();
  stream.state_bytes = 0;
  proposals.clear();
  forward.clear();
  questions.clear();
  kerberos.clear();
  mirror_orders.clear();
  sessions.clear();
  tree_sums.clear();
  memory_refusals = 0;
  level_missing = 0;
  audit.clear();
  log.clear();
  clients_ahead.clear();
  throttled.clear();
  limits.reset();
}

/// Each part refers only to parts above it.
struct commit_processor::impl {
  impl(settings given, std::unique_ptr<tree::database> database, std::int64_t boot_ms,
       std::shared_ptr<const extension::request_types> request_types)
      : config(std::move(given)),
        types(std::move(request_types)),
        clock(boot_ms),
        state(std::move(database), config.known),
        pending(static_cast<std::uint64_t>(boot_ms) << request_id_shift) {
    preparer.ensemble.self = config.self;
    preparer.closing_bytes = config.closing_bytes;
    preparer.ensemble.listed = config.listed_members;
    preparer.reserve_keeper_paths(config.clickhouse_keeper);
  }

  /// A node follows the leader before it is a member, so its clients could use the ensemble without the demanded login.
  bool is_refused_newcomer() const {
    const auto& ensemble = preparer.ensemble;
    return ensemble.refused_newcomers.contains(config.self) && ensemble.members.find(config.self) == nullptr;
  }

  settings config;
  const std::shared_ptr<const extension::request_types> types;
  node_clock clock;
  replica state;
  pending_requests pending;
  service_state service;
  preparation preparer{config.max_request, types, config.enforces_quotas, config.max_ephemeral_bytes};
  audit_recorder audit{config.audits};
  flow::reply_ledger ledger;
  subscription_service subscriptions{state, preparer.budget};
  connection_table connections{subscriptions};
  session_table sessions{config, clock, state, connections};
  authenticator authentication{config, connections, audit};
  tenant_meters meters;
  read_service reads{config, types, clock, state, connections, sessions, subscriptions, audit, meters, ledger};
  memory_wait memory{connections, reads, ledger};
  reply_sequencer replies{connections, reads};
  write_submitter writes{config, service, clock, connections, pending, preparer};
  actor_questions questions{config, service, state, connections, pending, replies, writes};
  session_opener opener{config, service, state, connections, sessions, writes};
  read_barrier barrier{config, service, connections, writes};
  proposal_wait proposals{connections, preparer.budget};
  throttle tenants{config, clock, state, connections, sessions, meters, preparer.budget};
  way_back returning{service, clock, state, connections, authentication, reads, writes};
  withdrawal_guard withdrawals{config.deployed, service, clock, state, connections, writes};
  request_router router{
      service,
      state,
      connections,
      sessions,
      audit,
      preparer.budget,
      {opener, authentication, reads, replies, writes, questions, barrier, proposals, tenants, memory, returning}};
  refused_writes refused{config, clock, state, connections, sessions, pending, writes, replies, preparer.budget};
  recent_results results{state, config.max_recent_result_bytes};
  write_completer completer{state,  connections, pending, audit,   opener,         replies,
                            router, barrier,     refused, results, preparer.budget};
  change_publisher publisher{config, state, connections, subscriptions};
  transaction_applier applier{config.self, service, state,     preparer, connections,
                              pending,     audit,   publisher, results,  completer};
  failover roles{config, service, clock, state, connections, sessions, pending, writes, completer, router};
  delayed_zxid emptied_by{config.empty_container_ms};
  std::size_t first_task = 0;  ///< of `resume`
  /// Set when queued requests have used up a step. Only `resume` then runs further ones. Otherwise every event of one turn of the
  /// I/O thread would run a slow call.
  bool awaits_resume = false;

  template <class F>
  void unless_resume_is_awaited(F continue_requests) {
    if (awaits_resume) return;
    continue_requests();
    awaits_resume = preparer.budget.is_spent();
  }

  /// Leading: prepares the transactions that no client asks for.
  void clean_up(effects& fx) {
    if (!service.leads()) return;
    preparer.expire_overdue(clock.wall_ms(), fx.proposals);
    preparer.delete_orphans(clock.wall_ms(), fx.proposals);
  }
};

commit_processor::commit_processor(settings config, std::unique_ptr<tree::database> database, std::int64_t boot_ms,
                                   std::shared_ptr<const extension::request_types> types)
    : impl_(std::make_unique<impl>(std::move(config), std::move(database), boot_ms, std::move(types))) {}

commit_processor::~commit_processor() = default;

void commit_processor::begin_step(std::uint64_t work, std::int64_t monotonic_us) {
  impl_->clock.set_step_us(monotonic_us);
  impl_->preparer.budget.begin_step(work);
}

bool commit_processor::is_budget_spent() const { return impl_->preparer.budget.is_spent(); }

bool commit_processor::wants_turn() const {
  return is_budget_spent() || impl_->connections.any_scheduled() || impl_->barrier.is_round_due() ||
         impl_->tenants.is_round_due() || impl_->memory.is_turn_due() || impl_->completer.is_outcome_due() ||
         impl_->writes.has_new_calls() || impl_->awaits_resume || impl_->reads.has_states_to_copy();
}

void commit_processor::resume(std::int64_t now_ms, effects& fx) {
  auto& parts = *impl_;
  parts.clock.set_wall_ms(now_ms);
  parts.completer.release_outcomes(fx);
  // Any of the tasks can spend the whole budget, so each is first in turn.
  constexpr std::size_t tasks = 4;
  parts.first_task = (parts.first_task + 1) % tasks;
  for (std::size_t i = 0; i < tasks; ++i) {
    const auto task = (parts.first_task + i) % tasks;
    if (task == 0) parts.router.resume_scheduled(fx);
    if (task == 1) parts.writes.drain_backlog(fx);
    if (task == 2) parts.clean_up(fx);
    if (task == 3) parts.reads.copy_states(fx);
  }
  parts.awaits_resume = is_budget_spent();
  parts.barrier.start_round_if_due(fx);
}

void commit_processor::on_requests(const request_batch& batch, std::int64_t now_ms, effects& fx) {
  auto& parts = *impl_;
  parts.clock.set_wall_ms(now_ms);
  parts.tenants.release(parts.router, fx);
  parts.router.resume_waiting_for_memory(fx);
  constexpr std::size_t header_bytes = 8;  // xid and opcode
  for (const auto& item : batch.items) {
    look_ahead(parts.state.db(), batch.items, item,
               [&](auto& next) { return likely_path(batch.view(next), header_bytes); });
    switch (item.what) {
      case request_batch::kind::opened:
        if (parts.roles.admits(item.conn) && !parts.withdrawals.state().is_missed && !parts.is_refused_newcomer())
          parts.connections.open(item.conn, batch.view(item), parts.clock.uptime_ms(), fx);
        else
          push_plain(fx.stream, stream_item::kind::close, item.conn);
        if (parts.config.skips_acls) parts.authentication.exempt_from_acls(item.conn, fx);
        break;
      case request_batch::kind::certificate:
        if (auto* client = parts.connections.find(item.conn))
          parts.authentication.on_certificate(*client, batch.view(item), fx);
        break;
      case request_batch::kind::closed:
        parts.connections.on_closed(item.conn, fx);
        parts.tenants.on_closed(item.conn);
        break;
      case request_batch::kind::frame:
        if (auto* client = parts.connections.find(item.conn)) {
          if (client->phase == connection::state::open) parts.meters.top.on_request(*client->creds, batch.view(item));
          parts.router.on_frame(*client, batch.view(item), fx);
        }
        break;
      case request_batch::kind::sent:
        if (auto* client = parts.connections.find(item.conn)) parts.memory.on_sent(*client, item.sent_bytes, fx);
        parts.router.resume_waiting_for_memory(fx);  // before new requests take the room
        break;
      case request_batch::kind::alive:
        if (auto* client = parts.connections.find(item.conn)) {
          parts.sessions.touch(*client);
          parts.refused.on_paused(*client, fx);
        }
        break;
    }
  }
  if (parts.router.has_new_calls()) parts.unless_resume_is_awaited([&] { parts.router.resume_scheduled(fx); });
  if (parts.writes.has_new_calls()) parts.unless_resume_is_awaited([&] { parts.writes.drain_backlog(fx); });
  parts.barrier.start_round_if_due(fx);
}

void commit_processor::on_forwarded(node_id from, const std::vector<forwarded_request>& requests, std::int64_t now_ms,
                                    effects& fx) {
  auto& parts = *impl_;
  if (!parts.service.leads()) return;  // meant for a leadership that has ended
  parts.clock.set_wall_ms(now_ms);
  for (const auto& request : requests) {
    look_ahead(parts.state.db(), requests, request, [](auto& next) { return likely_path(next.body, 0); });
    // The follower reports this sign of life only with its next pong. A session that has just moved to that follower
    // could expire meanwhile. ZooKeeper also touches a session when the leader is asked for it.
    parts.sessions.touch(request.session);
    if (request.op == zk::op::ask)
      parts.questions.on_forwarded(from, request, fx);
    else
      parts.writes.on_forwarded(from, request, fx);
  }
  if (parts.writes.has_new_calls()) parts.unless_resume_is_awaited([&] { parts.writes.drain_backlog(fx); });
}

void commit_processor::on_allowed_level(level_t to, std::int64_t now_ms, effects& fx) {
  impl_->clock.set_wall_ms(now_ms);
  impl_->preparer.allowed_level = to;
  if (impl_->service.leads()) impl_->preparer.raise_level(now_ms, fx.proposals);
}

void commit_processor::on_level_offer(level_offer offer) { impl_->preparer.offered_level = std::move(offer); }

void commit_processor::found_ensemble(const zab::ensemble_identity& identity, effects& fx) {
  impl_->clock.set_wall_ms(identity.created_ms);
  if (impl_->service.leads()) impl_->preparer.found_ensemble(identity, fx.proposals);
}

void commit_processor::on_members(const zab::membership& now) {
  impl_->preparer.ensemble.members = now;
  impl_->state.on_members(impl_->preparer.ensemble.shown());
  impl_->opener.on_members(now);
}

void commit_processor::on_client_address(node_id node, const endpoint& where) {
  if (where.port == 0) return;
  auto& ensemble = impl_->preparer.ensemble;
  ensemble.clients[node] = where;
  if (!ensemble.members.members.empty()) impl_->state.on_members(ensemble.shown());
}

void commit_processor::on_file(const zab::membership& file) {
  if (!file.from_file) return;
  auto& ensemble = impl_->preparer.ensemble;
  // It forgets no entry, because the file may be half-written.
  std::erase_if(ensemble.listed, [&](const zab::member& known) { return file.find(known.id) != nullptr; });
  ensemble.listed.insert(ensemble.listed.end(), file.members.begin(), file.members.end());
  if (!ensemble.members.members.empty()) impl_->state.on_members(ensemble.shown());
}

zab::membership commit_processor::members_as_listed() const {
  const auto& ensemble = impl_->preparer.ensemble;
  return members::with_listed_ports(ensemble.members, ensemble.listed);
}

bool commit_processor::is_changing_members() const { return impl_->preparer.ensemble.changing; }

void commit_processor::on_in_step(std::vector<node_id> nodes, std::vector<zab::node_instance> synchronized) {
  impl_->preparer.ensemble.in_step = std::move(nodes);
  impl_->preparer.ensemble.synchronized = std::move(synchronized);
}

void commit_processor::bind_instances(std::int64_t now_ms, effects& fx) {
  impl_->clock.set_wall_ms(now_ms);
  if (impl_->service.leads()) impl_->preparer.bind_instances(now_ms, fx.proposals);
}

std::string commit_processor::follow_files(const std::vector<members::members_file>& files, std::int64_t now_ms,
                                           effects& fx) {
  impl_->clock.set_wall_ms(now_ms);
  return impl_->service.leads() ? impl_->preparer.follow_files(files, now_ms, fx.proposals) : std::string();
}

void commit_processor::on_refused_newcomers(std::map<node_id, std::string> reasons) {
  impl_->preparer.ensemble.refused_newcomers = std::move(reasons);
}

void commit_processor::on_end_of_member_change(const shared_bytes& transaction, effects& fx) {
  if (impl_->service.leads()) impl_->preparer.end_member_change(transaction, fx.proposals);
}

void commit_processor::on_tick(std::int64_t now_ms, effects& fx) {
  auto& parts = *impl_;
  parts.clock.on_tick(now_ms);
  parts.roles.on_tick(fx);
  parts.sessions.expire_local(fx);
  parts.ledger.on_tick();
  parts.tenants.on_tick(fx);
  parts.tenants.release(parts.router, fx);
  parts.writes.on_tick();
  parts.refused.on_tick(fx);
  parts.proposals.on_tick();
  parts.withdrawals.submit_if_due(fx);
  if (parts.is_refused_newcomer()) parts.connections.close_all(fx);
  parts.emptied_by.on_tick(parts.clock.uptime_ms(), parts.state.zxid());
  if (parts.service.leads()) {
    parts.preparer.sweep(now_ms, parts.config.container_check_interval_ms, parts.config.unused_container_timeout_ms,
                         parts.emptied_by.value(), fx.proposals);
    parts.preparer.delete_orphans(now_ms, fx.proposals);
    parts.preparer.refill_reserve(now_ms);
  }
  parts.state.on_tick(fx.tree_sums);
}

void commit_processor::on_expired(const std::vector<session_id>& sessions, std::int64_t now_ms, effects& fx) {
  if (!impl_->service.leads()) return;
  impl_->clock.set_wall_ms(now_ms);
  impl_->preparer.add_overdue(sessions);
  impl_->preparer.expire_overdue(now_ms, fx.proposals);
}

void commit_processor::on_space(bool low) { impl_->preparer.space_low(low); }

void commit_processor::on_tree_limit(std::uint64_t bytes, node_id node, std::uint64_t ceiling_bytes) {
  impl_->preparer.limit_tree(bytes, node, ceiling_bytes);
}

void commit_processor::fit_to_free_memory(std::size_t free_bytes, std::size_t request_bytes) {
  impl_->preparer.limit_requests(request_bytes);
  impl_->reads.fit_to_free_memory(free_bytes);
  impl_->state.child_names().fit_to_free_memory(free_bytes);
  impl_->preparer.fit_to_free_memory(free_bytes);
  impl_->results.fit_to_free_memory(free_bytes);
}

void commit_processor::on_pool(const flow::memory_pool& pool) { impl_->ledger.on_pool(pool); }

std::size_t commit_processor::unsent_reply_bytes() const { return impl_->ledger.bytes(); }

std::size_t commit_processor::on_committed(const log_records& records, effects& fx, std::size_t first) {
  auto& parts = *impl_;
  parts.completer.release_outcomes(fx);  // The reads behind them must not see these transactions.
  auto applied = first;
  for (; applied < records.size() && !is_budget_spent(); ++applied) {
    const auto& record = records[applied];
    look_ahead(parts.state.db(), records, record, [](auto& next) { return likely_path(next.payload); });
    const bool was_held = parts.state.hold().has_value();
    parts.subscriptions.before_applying(record);
    parts.applier.apply(record, fx);
    if (was_held)
      parts.returning.on_applied(fx);
    else if (parts.state.hold())
      parts.returning.on_hold_begun(fx);
  }
  parts.withdrawals.on_tree_changed(fx);
  parts.proposals.release_up_to(parts.state.zxid());
  parts.tenants.update_limits(fx);
  parts.unless_resume_is_awaited([&] { parts.writes.drain_backlog(fx); });
  parts.clean_up(fx);
  return applied;
}

void commit_processor::on_proposed(log_records records) { impl_->proposals.on_proposed(std::move(records)); }

void commit_processor::on_replies(std::vector<reply_only> outcomes, effects& fx) {
  impl_->completer.on_outcomes(std::move(outcomes), fx);
}

void commit_processor::on_state_wanted(conn_id conn, std::int64_t subscription, std::uint64_t serial, effects& fx) {
  impl_->subscriptions.restart(conn, subscription, serial);
  impl_->reads.copy_states(fx);
}

std::optional<past_records_wanted> commit_processor::add_acls(past_records& past) {
  return impl_->publisher.add_acls(past);
}

void commit_processor::on_outcome(std::uint64_t id, zk::err error, std::string_view body, effects& fx) {
  impl_->questions.on_answer(id, error, body, fx);
}

void commit_processor::on_kerberos_result(kerberos_step step, effects& fx) {
  const auto conn = step.conn;
  impl_->authentication.on_kerberos_result(std::move(step), fx);
  if (auto* client = impl_->connections.find(conn)) impl_->router.resume(*client, fx);
}

void commit_processor::on_mirror_answer(const mirror_order& answer, effects& fx) {
  if (auto* client = impl_->connections.find(answer.conn))
    impl_->connections.send(*client, after_reply::close, fx, [&](jute::writer& out) { out.out() += answer.frame; });
}

void commit_processor::on_tls_successor(zxid_t hold, bool listens, effects& fx) {
  impl_->returning.on_tls_successor(hold, listens, fx);
}

void commit_processor::on_export_served(zxid_t hold, effects& fx) {
  impl_->returning.submit({.what = way_back_order::kind::release, .zxid = hold}, fx);
}

void commit_processor::replace_accounts(const settings& fresh, effects& fx) {
  impl_->authentication.close_removed_accounts(fresh, fx);
  auto& config = impl_->config;
  config.demands_certificates = fresh.demands_certificates;
  config.binds_sessions = fresh.binds_sessions;
  config.users = fresh.users;
  config.super_digest = fresh.super_digest;
  config.sasl_super_users = fresh.sasl_super_users;
  config.x509_super_user = fresh.x509_super_user;
}

void commit_processor::on_deployed_history(doors::deployed_history history, effects& fx) {
  impl_->withdrawals.on_history(std::move(history), fx);
}

void commit_processor::set_epoch_id(epoch_id id) { impl_->preparer.drawn_epoch_id = id; }

void commit_processor::on_role(role next, effects& fx, epoch_t epoch, bool mirrors, bool transfers) {
  auto& parts = *impl_;
  // Reads that wait for a proposal are answered now, or they would have to wait for the election too.
  if (parts.proposals.release_up_to(parts.proposals.last_proposed())) parts.router.resume_scheduled(fx);
  parts.barrier.on_role_change();
  if (next != role::looking) parts.state.set_mirroring(mirrors);
  parts.questions.on_role_change();
  parts.refused.on_role_change(fx);
  parts.roles.on_role(next, epoch, mirrors, transfers, fx);
  parts.withdrawals.submit_if_due(fx);
}

void commit_processor::on_database(std::unique_ptr<tree::database> database, effects& fx) {
  auto& parts = *impl_;
  if (parts.service.current_role != role::looking)
    throw std::logic_error("commit: a checkpoint came while the node serves");
  // The checkpoint may contain writes that clients wait for, but it does not contain their replies.
  parts.roles.disconnect_all(fx);
  parts.subscriptions.drop_states();
  parts.state.replace(std::move(database));
  parts.publisher.on_tree_replaced();
  parts.results.restart();
  parts.withdrawals.on_tree_changed(fx);
  parts.state.db().for_each_session([&](session_id session, const tree::database::session_info& info) {
    fx.sessions.push_back({session, info.timeout_ms, true});
  });
}

void commit_processor::on_configured_limits(tenant_limits limits, effects& fx) {
  impl_->tenants.set_configured_limits(std::move(limits), fx);
}

tenant_report commit_processor::report_tenants() const {
  auto report = impl_->tenants.report();
  report.queued_writes = impl_->writes.queued();
  return report;
}

std::vector<session_id> commit_processor::take_touched() { return impl_->sessions.take_touched(); }

std::vector<std::pair<conn_id, session_id>> commit_processor::sessions_of_connections() const {
  return impl_->connections.sessions();
}

tree::database& commit_processor::database() { return impl_->state.db(); }
const tree::database& commit_processor::database() const { return impl_->state.db(); }
const std::optional<tree::hold>& commit_processor::hold() const { return impl_->state.hold(); }
const doors::withdrawal_state& commit_processor::withdrawal() const { return impl_->withdrawals.state(); }
role commit_processor::current_role() const { return impl_->service.current_role; }
bool commit_processor::read_only() const { return impl_->service.read_only; }
std::size_t commit_processor::local_sessions() const { return impl_->sessions.local_count(); }
std::size_t commit_processor::outstanding() const { return impl_->pending.outstanding(); }

traffic_report commit_processor::traffic() const {
  const auto& db = database();
  const bool root_is_public =
      impl_->config.admits_anonymous() && tree::allowed(db.acl_of(*db.find("/")), zk::perm::read, {});
  return impl_->state.traffic().report(root_is_public);
}

}  // namespace troupe::commit
