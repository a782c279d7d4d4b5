/// Settling: what Zab delivers is applied to the tree in its order, and the requests of this node's clients that waited for it
/// are answered, each in its place on its connection.

#include <stdexcept>

#include "cluster/commit/call.hpp"
#include "cluster/commit/processor.hpp"
#include "cluster/commit/results.hpp"
#include "cluster/members/members_record.hpp"
#include "schema/flat_message.hpp"

namespace troupe::commit {

namespace {

zk::event event_of(tree::applied_change::kind k) {
  using kind = tree::applied_change::kind;
  return k == kind::created   ? zk::event::node_created
         : k == kind::deleted ? zk::event::node_deleted
                              : zk::event::node_data_changed;
}

/// How a request that waits is answered if it is a call.
std::optional<call_reply_form> call_of(const waiting& asked) {
  if (asked.op != zk::op::call && asked.bytes.empty()) return {};
  return call_reply_form{asked.op, asked.bytes, asked.text};
}

}  // namespace

void commit_processor::impl::check_level() const {
  if (db->level() > cfg.known) throw std::runtime_error(too_old_for(db->level(), cfg.known));
}

void commit_processor::impl::apply(const log_record& record, effects& fx) {
  wire::flat_message message(record.payload);
  auto txn = message.get<wire::Transaction>();
  auto before = db->zxid();
  applied.clear();
  db->apply(record.zxid, txn, applied);
  if (counter_of(record.zxid) % tree::tree_sum_every == 0) fx.tree_sums.push_back({record.zxid, db->sum()});
  check_level();
  if (current == role::leading) preparing.applied();
  if (!applied.empty() && applied.front().op == static_cast<std::int32_t>(zk::op::reconfig) &&
      applied.front().what == tree::applied_change::kind::data_changed) {
    preparing.ensemble.changing = false;
    configured_members.clear();
  }
  // The changes go first: a client must see the event of a watch before any reply that shows the change.
  publish(record, before, fx);
  auto own = txn.getOriginNode() == cfg.self ? pending.peek(txn.getRequestId()) : pending_requests::entry{};
  if (cfg.audits && !applied.empty() && applied.front().op == static_cast<std::int32_t>(zk::op::close_session))
    note_ephemerals(txn.getSession(), fx);
  leave_to_other_node(txn.getSession(), txn.getOriginNode(), fx);
  for (auto& change : applied) {  // whoever is connected on a session that ended, but did not ask for it, is cut off
    if (change.what != tree::applied_change::kind::session_closed) continue;
    auto it = attached.find(change.session);
    if (it != attached.end() && it->second != own.conn) close(*find(it->second), fx);
  }
  if (own.conn) {
    auto result = txn.getResult();
    settle_transaction(txn.getRequestId(), record.zxid, {reinterpret_cast<const char*>(result.begin()), result.size()},
                       fx);
  }
  release_replies(fx);
}

/// Its client asks another node by now, though we have not heard that it left us: what it had asked here must not be done behind
/// that, by the next leader.
void commit_processor::impl::leave_to_other_node(session_id session, node_id origin, effects& fx) {
  if (session == 0 || origin == 0 || origin == cfg.self) return;
  if (const auto here = attached.find(session); here != attached.end()) close(*find(here->second), fx);
}

void commit_processor::impl::publish(const log_record& record, zxid_t before, effects& fx) {
  using kind = tree::applied_change::kind;
  auto zxid = record.zxid;
  for (auto& change : applied) acls.on_applied(zxid, change);
  if (subscriptions) {
    auto& item = fx.stream.items.emplace_back();
    item.what = stream_item::kind::transaction;
    item.zxid = zxid;
    item.index = static_cast<std::uint32_t>(fx.stream.transactions.size());
    applied_transaction transaction{before, record.payload};
    for (std::uint32_t number = 0; number < applied.size(); ++number) {
      const auto& change = applied[number];
      if (change.what == kind::acl_changed && restricts_reading(change.acl)) transaction.restricts_reading = true;
      if (change.what == kind::created || change.what == kind::deleted || change.what == kind::data_changed)
        acls.collect(*db, {zxid, number, change.path, change.what == kind::deleted}, transaction.acls);
    }
    fx.stream.transactions.push_back(std::move(transaction));
  }
  for (auto& change : applied) {
    if (!listed.empty() && change.what == kind::created) listed.created(change.path);
    if (!listed.empty() && change.what == kind::deleted) listed.deleted(change.path);
    switch (change.what) {
      case kind::created:
      case kind::deleted:
      case kind::data_changed: {
        auto& item = push_path(fx.stream, stream_item::kind::change, 0, change.path);
        item.event = event_of(change.what);
        item.zxid = zxid;
        item.index = static_cast<std::uint32_t>(fx.stream.acls.size());
        fx.stream.acls.push_back(change.acl);
        fx.stream.acls.push_back(change.parent_acl);
        if (persistent_watchers)
          acls.collect(*db, {zxid, item.index, change.path, change.what == kind::deleted}, fx.stream.change_acls);
        break;
      }
      case kind::session_opened:
        fx.sessions.push_back({change.session, change.timeout_ms, true});
        break;
      case kind::session_closed:
        fx.sessions.push_back({change.session, 0, false});
        if (current == role::leading) preparing.forget_owner(change.session);
        break;
      case kind::none:
      case kind::acl_changed:
        break;
    }
  }
}

/// A connection is answered in the order of its requests. An answer that is ready too soon waits in the place of its request.
template <class F>
void commit_processor::impl::answer(connection& client, std::uint64_t number, bool last, effects& fx, F&& write) {
  if (number != client.queue.front_number()) {  // others before it
    auto* asked = client.queue.find(number);
    if (!asked) throw std::logic_error("commit: request " + std::to_string(number) + " was answered twice");
    std::string frame;
    append_frame(frame, write);
    client.queue.set_bytes(*asked, std::move(frame));
    asked->what = last ? waiting::kind::last_answer : waiting::kind::answered;
    if (client.queue.bytes() > max_waiting_bytes) close(client, fx);
    return;
  }
  auto begin = fx.stream.bytes.size();
  append_frame(fx.stream.bytes, write);
  push_reply(fx.stream, client.id, begin, last);
  if (last) return forget(client);
  client.queue.pop();
  if (!client.queue.empty()) drain(client, fx);
}

void commit_processor::impl::answer_with(connection& client, std::uint64_t number, std::int32_t xid, zk::err error,
                                         std::string_view body, effects& fx) {
  answer(client, number, false, fx, [&](jute::writer& out) {
    write_reply_header(out, xid, db->zxid(), error);
    out.out() += body;
  });
}

/// Reads that waited behind a write are done only now, so that they see it.
void commit_processor::impl::drain(connection& client, effects& fx) {
  while (!client.queue.empty() && client.queue.front().what != waiting::kind::write) {
    auto asked = std::move(client.queue.front());
    client.queue.pop_moved(asked.bytes.size());
    if (asked.what == waiting::kind::local) {
      if (!answer_locally(client, asked.creds, asked.xid, asked.op, asked.bytes, fx)) return;
      continue;
    }
    if (asked.bytes.empty()) continue;
    auto begin = fx.stream.bytes.size();
    fx.stream.bytes += asked.bytes;
    bool last = asked.what == waiting::kind::last_answer;
    push_reply(fx.stream, client.id, begin, last);
    if (last) return forget(client);
  }
}

void commit_processor::impl::skip(connection& client, std::uint64_t number, effects& fx) {
  auto* asked = client.queue.find(number);
  asked->what = waiting::kind::answered;
  client.queue.set_bytes(*asked, {});
  drain(client, fx);
}

void commit_processor::impl::settle_transaction(std::uint64_t id, zxid_t zxid, std::string_view result, effects& fx) {
  auto own = pending.settle(id);
  auto* client = find(own.conn);
  if (!client) return;  // its client went away meanwhile
  client->done = own.number;
  auto* asked = client->queue.find(own.number);
  if (!asked) throw std::logic_error("commit: a transaction of request " + std::to_string(id) + ", which was answered");
  auto op = asked->op;
  auto xid = asked->xid;
  if (op == zk::op::create_session && client->at != connection::state::connecting) return skip(*client, own.number, fx);
  if (op == zk::op::create_session) {
    auto* session = db->find_session(client->session);
    return session ? establish(*client, client->session, session->timeout_ms, fx) : refuse(*client, fx);
  }
  if (cfg.audits) note(*client, *asked, zk::err::ok, {}, fx);
  auto call = call_of(*asked);
  answer(*client, own.number, op == zk::op::close_session, fx, [&](jute::writer& out) {
    write_reply_header(out, xid, zxid, zk::err::ok);
    if (op == zk::op::reconfig) return write_members(out);
    call ? write_call_reply(out, *call, result) : write_result(out, op, applied);
  });
}

void commit_processor::impl::settle_reply(const reply_only& outcome, effects& fx) {
  auto own = pending.settle(outcome.id);
  auto* client = own.conn ? find(own.conn) : nullptr;
  if (!client) return;
  auto* asked = client->queue.find(own.number);
  if (!asked)
    throw std::logic_error("commit: an outcome of request " + std::to_string(outcome.id) + ", which was answered");
  if (asked->op == zk::op::create_session && client->at != connection::state::connecting)
    return skip(*client, own.number, fx);
  if (asked->op == zk::op::create_session) {
    // A close of the session may have been applied while this was under way.
    auto* session = outcome.error == zk::err::ok ? db->find_session(client->session) : nullptr;
    return session ? establish(*client, client->session, session->timeout_ms, fx) : refuse(*client, fx);
  }
  if (outcome.error == zk::err::session_moved) return close(*client, fx);  // its client is connected elsewhere by now
  if (cfg.audits) note(*client, *asked, outcome.error, outcome.body, fx);
  auto xid = asked->xid;
  auto call = call_of(*asked);
  answer(*client, own.number, asked->op == zk::op::close_session, fx, [&](jute::writer& out) {
    if (call) return write_call_outcome(out, xid, db->zxid(), *call, outcome.error, outcome.body);
    write_reply_header(out, xid, db->zxid(), outcome.error);
    if (outcome.error == zk::err::ok) out.out() += outcome.body;
  });
}

/// GetDataResponse, as ZooKeeper answers reconfig.
void commit_processor::impl::write_members(jute::writer& out) const {
  const auto* node = db->find(members::config_path);
  out.buffer(db->data_of(*node));
  zk::write(out, db->stat_of(*node));
}

/// The leader decided these as of a transaction. Told sooner, they could show a client what its node does not have yet.
void commit_processor::impl::release_replies(effects& fx) {
  while (!held.empty() && held.front().after <= db->zxid()) {
    auto outcome = std::move(held.front());
    held.pop_front();
    settle_reply(outcome, fx);
  }
}

}  // namespace troupe::commit
