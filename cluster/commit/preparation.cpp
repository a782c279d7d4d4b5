/// Zab asks for transactions that are idempotent and state the result, not the wish. So the leader decides each request here,
/// against the tree as it will be when all that is pending has been applied.

#include "cluster/commit/preparation.hpp"

#include <algorithm>
#include <cstdlib>

#include "cluster/commit/call.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/commit/way_back_order.hpp"
#include "cluster/commit/withdrawal_request.hpp"
#include "cluster/session/password.hpp"

namespace troupe::commit {

using zk::err;

namespace {

bool is_of_limits(const change_draft& change) { return !tree::quotas::limited_by(change.path).empty(); }

}  // namespace

request_view view_of(node_id origin, const forwarded_request& request) {
  static const tree::credentials nobody;
  return {origin,           request.id,
          request.session,  request.op,
          request.body,     request.creds ? *request.creds : nobody,
          request.pipeline, request.is_numbered ? request.xid : 0};
}

std::string encode(const session_request& request) {
  std::string out;
  jute::writer record(out);
  record.i64(request.session);
  record.i32(request.timeout_ms);
  if (!request.secret.empty()) record.buffer(request.secret);
  record.boolean(request.reattach);
  return out;
}

std::optional<session_request> decode_session_request(std::string_view body) {
  jute::reader in(body);
  session_request request{in.i64(), in.i32()};
  if (in.ok() && in.rest().size() > 1) {
    request.secret = in.buffer();
    if (request.secret.size() != sizeof(session::password_bytes)) return {};
  }
  request.reattach = in.boolean();
  if (!in.done()) return {};
  return request;
}

void preparation::start(const tree::database& db) {
  ensemble.changing = false;
  ensemble.founding = false;
  ensemble.in_step.clear();
  ensemble.synchronized.clear();
  ensemble.proposed_instances.reset();
  before_next_orphans_ = 0;
  before_next_expiries_ = 0;
  expiry_bytes_ = 0;
  overdue_.clear();
  limits_change_ = false;
  has_proposed_ = false;
  is_held_ = tree::find_hold(db).has_value();
  pending_.reset(&db);
  growth_.start(db);
  reserve_.clear();
  refused_pipelines_.clear();
  failed_pipelines_.clear();
  blocked_sessions_.clear();
  txn_.clear();
  owners_.clear();
}

void preparation::stop() {
  overdue_.clear();
  pending_.reset(nullptr);
  txn_.clear();
  owners_.clear();
}

/// An outcome without a transaction. It rests on what this leader knows, so it is told only once a quorum has confirmed the lead.
void preparation::answer(const request_view& request, err error, std::vector<prepared>& out, std::string body) {
  auto& next = out.emplace_back();
  next.origin = request.origin;
  next.reply.id = request.id;
  next.reply.error = error;
  next.reply.body = std::move(body);
  next.confirm = true;
}

/// A session has one node at a time. What its former node still sends would overtake what the client has asked since.
err preparation::check_session(const request_view& request) {
  if (request.session == 0) return err::ok;  // a local one, for which its node answers
  if (!pending_.session_alive(request.session)) return err::session_expired;
  auto [owner, first] = owners_.try_emplace(request.session, request.origin);
  return owner->second == request.origin ? err::ok : err::session_moved;
}

/// A leader has applied its whole log before it prepares anything.
zxid_t preparation::previous_zxid() const {
  if (has_proposed_ || pending_.level() < level_since("Transaction.previousZxid")) return 0;
  return pending_.applied_zxid();
}

/// The last moment at which a request can be refused: what is proposed, every node must be able to receive and to understand.
void preparation::propose(const request_view& request, std::int64_t now_ms, bool bounded, std::vector<prepared>& out,
                          room_need need) {
  if (auto needed = txn_.level(); needed > pending_.level()) {
    pending_.rollback();
    level_missing_ = std::max(level_missing_, needed);
    return answer(request, err::unimplemented, out);
  }
  const auto admitted = bounded ? admit(request, need, out) : admission::fits;
  if (admitted == admission::refused) return pending_.rollback();
  // The former ACLs that a transaction carries do not count against its request: ZooKeeper's transactions have none.
  auto acls = bounded ? txn_.acl_before_bytes(max_session_ephemeral_bytes) : 0;
  if (request.session != 0 && pending_.level() >= level_since("Transaction.call")) {
    txn_.call = request.call;
    txn_.call_op = request.op;
  }
  shared_bytes payload;
  if (acls <= max_session_ephemeral_bytes)
    payload = txn_.build(request.session, now_ms, request.origin, request.id, drawn_epoch_id, previous_zxid());
  auto most = max_transaction_bytes() + txn_.changes.size() * change_allowance_bytes + txn_.result.size() + acls;
  most = std::min(most, largest_transaction_bytes);
  if (payload.empty() || (bounded && payload.size() > most)) {
    pending_.rollback();
    return answer(request, err::marshalling_error, out, "the transaction would be too large");
  }
  pending_.commit(payload);
  has_proposed_ = true;
  growth_.reserve(txn_.changes, pending_.pending());
  count_in_reserve(request.session, admitted);
  if (pending_.enforces_quotas && std::any_of(txn_.changes.begin(), txn_.changes.end(), is_of_limits))
    limits_change_ = true;
  auto& next = out.emplace_back();
  next.txn = std::move(payload);
  next.origin = request.origin;
  next.reply.id = request.id;
}

void preparation::prepare(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  count_work(2);
  txn_.clear();
  if (request.op == way_back_op) return change_hold(request, now_ms, out);
  if (request.op == withdrawal_op) return store_withdrawal(request, now_ms, out);
  // Writes wait at their own node. This one was in flight when the hold began, or opens a session. The error closes its connection.
  if (is_held_ && !passes_hold(request)) return answer(request, err::session_moved, out);
  if (request.op == zk::op::call || calls(request.op, request.body)) return call(request, now_ms, out);
  if (request.op == zk::op::settle) return settle(request, now_ms, out);
  switch (about(request.op).by) {
    case service::change:
      single(request, now_ms, out);
      return delete_lock_twins(now_ms, out);
    case service::multi:
      multi(request, now_ms, out);
      return delete_lock_twins(now_ms, out);
    case service::sync:
      return sync(request, out);
    case service::open_session:
      return session(request, now_ms, out);
    case service::reconfigure:
      if (refuse_early(request, room_need::ordinary, now_ms, out)) return;
      return reconfigure(request, now_ms, out);
    case service::hand_over:
      return hand_over(request, out);
    case service::raise_level:
      return raise_level_on_request(request, now_ms, out);
    case service::close_session:
      if (request.session == 0) return answer(request, err::marshalling_error, out);  // a local one ends at its node
      if (auto error = check_session(request); error != err::ok) return answer(request, error, out);
      return close(request, now_ms, out);
    case service::none:
      if (request.op == zk::op::check) return single(request, now_ms, out);  // as ClickHouse Keeper serves it
      return answer(request, err::unimplemented, out);
    case service::immediate:
    case service::read:
    case service::actor_port:
      return answer(request, err::unimplemented, out);
  }
}

void preparation::sync(const request_view& request, std::vector<prepared>& out) {
  jute::reader body(request.body);
  auto path = body.ustring();
  if (!body.ok()) return answer(request, err::marshalling_error, out);
  if (auto error = check_session(request); error != err::ok) return answer(request, error, out);
  std::string record;
  jute::writer reply(record);
  path.data() != nullptr ? reply.ustring(path) : reply.null_buffer();
  answer(request, err::ok, out, std::move(record));
}

/// The transaction changes nothing. Unlike `owners_`, it outlasts this leadership: the client's former node must apply it before it
/// serves under another leader, and then closes the connection from which it could still send a write.
void preparation::settle(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  if (request.session == 0 || pending_.level() < level_since("Transaction.call"))
    return answer(request, err::unimplemented, out);
  if (auto error = check_session(request); error != err::ok) return answer(request, error, out);
  pending_.begin();
  txn_.changes.push_back({change_draft::kind::check, zk::op::settle, {}, {}, {}});
  propose(request, now_ms, false, out);
}

void preparation::session(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  const auto wanted = decode_session_request(request.body).value_or(session_request{});
  if (wanted.session == 0) return answer(request, err::marshalling_error, out);
  if (wanted.reattach) {
    auto alive = pending_.session_alive(wanted.session);
    if (alive) owners_[wanted.session] = request.origin;
    return answer(request, alive ? err::ok : err::session_expired, out);
  }
  if (pending_.session_alive(wanted.session)) return answer(request, err::session_expired, out);  // its id is taken
  pending_.begin();
  pending_.open_session(wanted.session);
  txn_.changes.push_back({change_draft::kind::open_session,
                          zk::op::create_session,
                          {},
                          wanted.secret,
                          {},
                          wanted.session,
                          wanted.timeout_ms});
  propose(request, now_ms, true, out);
  owners_[wanted.session] = request.origin;
}

/// The transaction names each ephemeral, so that all nodes delete the same ones. Too many for one transaction outlive the session
/// and go by `delete_orphans`.
void preparation::close(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  pending_.begin();
  const bool too_many = pending_.ephemeral_bytes(request.session) > closing_bytes;
  if (!too_many)
    for (auto& path : pending_.ephemerals_of(request.session)) drop(std::move(path), zk::op::close_session);
  pending_.close_session(request.session);
  txn_.changes.push_back({change_draft::kind::close_session, zk::op::close_session, {}, {}, {}, request.session, 0});
  txn_.changes.back().leaves_orphans = too_many;
  propose(request, now_ms, false, out);
}

void preparation::delete_orphans(std::int64_t now_ms, std::vector<prepared>& out) {
  request_view request;
  request.session = pending_.session_with_orphans();
  if (request.session == 0 || before_next_orphans_ != 0 || pending_.session_alive(request.session)) return;
  if (budget.is_spent() || is_held_) return;
  auto paths = pending_.orphans_of(request.session, std::min(max_sweep_bytes, closing_bytes));
  if (!paths.empty()) {
    txn_.clear();
    pending_.begin();
    for (auto& path : paths) drop(std::move(path), zk::op::close_session);
    propose(request, now_ms, false, out);
  }
  // Also if clients are deleting all of them: another search would find nothing, and spend the budget of every step.
  before_next_orphans_ = pending_.pending();
}

void preparation::drop(std::string path, zk::op why) {
  auto kept = txn_.keep(std::move(path));
  if (pending_.enforces_quotas) pending_.count_for_quotas(kept, {-1, -std::ssize(pending_.data_of(kept, txn_))});
  auto slash = kept.rfind('/');
  --pending_.touch(slash == 0 ? kept.substr(0, 1) : kept.substr(0, slash)).children;
  auto& changed = pending_.touch(kept);
  txn_.changes.push_back({change_draft::kind::del, why, kept, {}, {}, 0, 0, std::move(changed.acl)});
  changed = {};
}

void preparation::sweep(std::int64_t now_ms, std::int64_t interval_ms, std::int64_t unused_timeout_ms,
                        zxid_t emptied_by, std::vector<prepared>& out) {
  if (is_held_) return;
  if (std::abs(now_ms - last_sweep_ms_) < interval_ms) return;  // the wall clock may go back
  last_sweep_ms_ = now_ms;
  auto due = pending_.due(now_ms, max_sweep, unused_timeout_ms, emptied_by);
  for (std::size_t next = 0; next < due.size() && may_add_pending();) {
    txn_.clear();
    pending_.begin();
    for (std::size_t bytes = 0; next < due.size() && bytes < max_sweep_bytes; ++next) {
      bytes += overlay::ephemeral_cost(due[next], pending_.look(due[next]).acl);
      drop(std::move(due[next]), zk::op::delete_container);
    }
    propose({}, now_ms, false, out);
  }
}

void preparation::expire_overdue(std::int64_t now_ms, std::vector<prepared>& out) {
  while (!overdue_.empty() && !is_held_ && expiry_bytes_ < max_sweep_bytes && !budget.is_spent()) {
    count_work(1);
    const auto bytes_before = pending_.pending_bytes();
    expire(overdue_.front(), now_ms, out);
    overdue_.pop_front();
    if (pending_.pending_bytes() == bytes_before) continue;
    expiry_bytes_ += pending_.pending_bytes() - bytes_before;
    before_next_expiries_ = pending_.pending();
  }
}

void preparation::expire(session_id session, std::int64_t now_ms, std::vector<prepared>& out) {
  if (!pending_.session_alive(session)) return;
  txn_.clear();
  request_view request;
  request.session = session;
  close(request, now_ms, out);
}

void preparation::single(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  jute::reader body(request.body);
  if (!decode(request.op, body, operation_)) return answer(request, err::marshalling_error, out);
  const auto need = need_of(request, {&operation_, 1});
  if (refuse_early(request, need, now_ms, out)) return;
  // ZooKeeper looks at the flags of a create before the session, and clients see which error comes first.
  const bool creates = about(request.op).prepare == prepare_create;
  auto error = creates ? check_flags(operation_) : err::ok;
  if (error == err::ok) error = check_session(request);
  if (error != err::ok) return answer(request, error, out);
  pending_.begin();
  error = prepare_operation(operation_, {request.session, request.creds}, pending_, txn_);
  if (error != err::ok) return answer(request, error, out);
  if (txn_.changes.back().what != change_draft::kind::check) return propose(request, now_ms, true, out, need);
  // Nothing changes, so no transaction is needed.
  std::string result;
  jute::writer record(result);
  tree::applied_change unchanged;
  unchanged.path = operation_.path;
  about(request.op).result(record, unchanged);
  answer(request, err::ok, out, std::move(result));
}

void preparation::multi(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  if (!decode_multi(request.body, operations_, max_operations_)) {
    if (operations_.size() <= max_operations_) return answer(request, err::marshalling_error, out);
    refusal_ = "refused a multi (SYSTEMERROR): the free memory of the members has room for " +
               std::to_string(max_operations_) + " operations; send smaller multis, or raise `memory`";
    ++memory_refusals_;
    return refuse_for_room(request, "the multi has too many operations for the free memory", out);
  }
  const auto need = need_of(request, operations_);
  if (refuse_early(request, need, now_ms, out)) return;
  if (auto error = check_session(request); error != err::ok) return answer(request, error, out);
  pending_.begin();
  for (std::size_t i = 0; i < operations_.size(); ++i) {
    auto error = prepare_operation(operations_[i], {request.session, request.creds}, pending_, txn_);
    if (error == err::ok) continue;
    pending_.rollback();
    std::string results;
    jute::writer record(results);
    write_failed_multi(record, operations_.size(), i, error);
    return answer(request, err::ok, out, std::move(results));
  }
  if (operations_.empty()) {  // legal; leaves nothing to agree on
    std::string results;
    jute::writer record(results);
    write_failed_multi(record, 0, 0, err::ok);
    return answer(request, err::ok, out, std::move(results));
  }
  propose(request, now_ms, true, out, need);
}

}  // namespace troupe::commit
