#include "migration/mirror/forwarder.hpp"

#include <algorithm>
#include <utility>

#include "cluster/commit/call.hpp"
#include "cluster/commit/operation.hpp"
#include "migration/mirror/packets.hpp"

namespace troupe::mirror {

namespace {

constexpr std::int32_t container_flags = 4;
constexpr int cxid_counter_bits = 23;

void add_reply(commit::reply_only reply, effects& fx) { fx.local.emplace_back(zab::answer{{std::move(reply)}}); }

/// A request that the leader does not know would cost the whole connection.
bool is_known_to_zookeeper(const commit::operation& part, bool is_release_3_4) {
  switch (part.op) {
    case zk::op::create:
    case zk::op::create2:
      return !commit::on_reserved_path(part.path) && (!is_release_3_4 || part.flags < container_flags);
    case zk::op::del:
    case zk::op::set_data:
    case zk::op::set_acl:
    case zk::op::check:
      return true;
    default:
      return false;
  }
}

bool is_single_write(zk::op op) {
  return op == zk::op::create || op == zk::op::create2 || op == zk::op::create_ttl || op == zk::op::del ||
         op == zk::op::set_data || op == zk::op::set_acl;
}

/// False if the request is a malformed write. Other requests have no parts.
bool decode_parts(const commit::forwarded_request& request, std::vector<commit::operation>& parts) {
  if (request.op == zk::op::multi) return commit::decode_multi(request.body, parts);
  jute::reader body(request.body);
  return !is_single_write(request.op) || commit::decode(request.op, body, parts.emplace_back());
}

}  // namespace

void forwarder::add(std::vector<commit::forwarded_request> requests) {
  waiting_.insert(waiting_.end(), std::make_move_iterator(requests.begin()), std::make_move_iterator(requests.end()));
}

void forwarder::send_waiting(const tree::database& db, bool is_release_3_4, effects& fx) {
  if (std::ranges::any_of(syncs_, &sent_sync::is_own)) return;
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const auto& request = waiting_.front();
    std::vector<commit::operation> parts;
    const bool is_readable = decode_parts(request, parts);
    if (is_readable && parent_acls_.needs_sync(parts)) {
      send_sync(request.session, 0, {}, fx.send);
      syncs_.back().is_own = true;
      return parent_acls_.on_sync_sent(waiting_.size());
    }
    const auto error = is_readable ? send(request, parts, db, is_release_3_4, fx) : zk::err::marshalling_error;
    parent_acls_.on_request_sent(parts);
    if (error == zk::err::ok) continue;
    const auto* why = error == zk::err::unimplemented ? "not available until the cut-over from ZooKeeper" : "";
    add_reply({request.id, error, db.zxid(), why}, fx);
  }
}

zk::err forwarder::send(const commit::forwarded_request& request, std::span<const commit::operation> parts,
                        const tree::database& db, bool is_release_3_4, effects& fx) {
  auto& out = fx.send;
  if (request.op == zk::op::create_session) return send_session_request(request, db, out);
  const auto* session = db.find_session(request.session);
  if (session == nullptr) return zk::err::session_expired;
  const auto attached = attached_.find(request.session);
  if (attached == attached_.end()) return zk::err::session_moved;
  if (!std::exchange(attached->second.is_claimed, true)) {
    revalidations_.push_back({request.session, 0});
    write_revalidate(out, request.session, session->timeout_ms);
  }
  if (request.op == zk::op::close_session) {
    write_request(out, request.session, add_write(request.session, request.id, {}), request.op, {});
    return zk::err::ok;
  }
  if (request.op != zk::op::sync) return send_write(request, parts, db, is_release_3_4, fx);
  jute::reader body(request.body);
  body.ustring();
  if (!body.ok()) return zk::err::marshalling_error;
  send_sync(request.session, request.id, request.body.substr(0, request.body.size() - body.left()), out);
  return zk::err::ok;
}

zk::err forwarder::send_session_request(const commit::forwarded_request& request, const tree::database& db,
                                        std::string& out) {
  jute::reader body(request.body);  // commit::session_request, without a secret at the feature level of a mirror
  const auto session = body.i64();
  const auto timeout_ms = body.i32();
  const bool reattaches = body.boolean();
  const auto* known = db.find_session(session);
  if (reattaches) {
    revalidations_.push_back({session, request.id});
    write_revalidate(out, session, known != nullptr ? known->timeout_ms : timeout_ms);
    return zk::err::ok;
  }
  if (known != nullptr) return zk::err::session_expired;  // its id is taken
  std::string timeout;
  jute::writer(timeout).i32(timeout_ms);
  write_request(out, session, add_write(session, request.id, {}), zk::op::create_session, timeout);
  return zk::err::ok;
}

zk::err forwarder::send_write(const commit::forwarded_request& request, std::span<const commit::operation> parts,
                              const tree::database& db, bool is_release_3_4, effects& fx) {
  auto op = request.op;
  const bool is_single = is_single_write(op);
  if (!is_single && op != zk::op::multi) return zk::err::unimplemented;
  std::vector<zk::op> ops;
  ops.reserve(parts.size());
  for (const auto& part : parts) {
    if (!is_known_to_zookeeper(part, is_release_3_4)) return zk::err::unimplemented;
    if (is_release_3_4 && !is_single && part.op == zk::op::create2) return zk::err::unimplemented;
    ops.push_back(part.op);
  }
  if (is_release_3_4 && op == zk::op::create_ttl) return zk::err::unimplemented;
  if (op == zk::op::create2 && is_release_3_4) op = zk::op::create;
  // The router has turned createContainer into create2, but ZooKeeper goes by the opcode.
  if (op == zk::op::create2 && parts.front().flags == container_flags) op = zk::op::create_container;
  const auto with_acls = parent_acls::rewrite(request.body, parts, db);
  if (with_acls.error != zk::err::ok) {
    if (is_single) return with_acls.error;
    std::string results;
    jute::writer record(results);
    commit::write_failed_multi(record, parts.size(), with_acls.failed_part, with_acls.error);
    add_reply({request.id, zk::err::ok, db.zxid(), std::move(results)}, fx);
    return zk::err::ok;
  }
  const auto& body = with_acls.body ? *with_acls.body : request.body;
  const auto identities = request.creds ? std::span<const zk::id>(*request.creds) : std::span<const zk::id>();
  write_request(fx.send, request.session, add_write(request.session, request.id, std::move(ops)), op, body, identities);
  return zk::err::ok;
}

void forwarder::send_sync(session_id session, std::uint64_t id, std::string reply, std::string& out) {
  syncs_.push_back({{id, zk::err::ok, 0, std::move(reply)}, 0});
  std::string path;
  jute::writer(path).ustring("/");
  write_request(out, session, 0, zk::op::sync, path);
}

/// Clients number their requests from 1 on, so a negative cxid with the node's id in it is nobody else's.
std::int32_t forwarder::add_write(session_id session, std::uint64_t id, std::vector<zk::op> ops) {
  const auto counter = next_cxid_++ & ((1U << cxid_counter_bits) - 1);
  const auto cxid = static_cast<std::int32_t>(1U << 31 | std::uint32_t{self_} << cxid_counter_bits | counter);
  writes_[cxid] = {session, {self_, id, std::move(ops)}};
  return cxid;
}

std::optional<requester> forwarder::take_requester(const zookeeper::logged_transaction& transaction) {
  const auto found = writes_.find(transaction.cxid);
  const bool is_ours = found != writes_.end() && found->second.session == transaction.session;
  // A write through another server shows that the client has moved there.
  if (transaction.op == zk::op::close_session || (!is_ours && transaction.error == zk::err::ok))
    attached_.erase(transaction.session);
  if (transaction.op == zk::op::close_session)
    for (auto& sync : syncs_)
      if (sync.attaches == transaction.session) sync.attaches = 0;
  if (!is_ours) return {};
  if (transaction.op == zk::op::create_session) attached_[transaction.session] = {false, now_ms_};
  auto waiting = std::move(found->second.waiting);
  writes_.erase(found);
  return waiting;
}

commit::reply_only forwarder::failure_of(const requester& waiting, const zookeeper::logged_transaction& transaction) {
  commit::reply_only reply{waiting.id, transaction.error, transaction.zxid, {}};
  if (transaction.op == zk::op::multi && transaction.error != zk::err::session_moved) {
    reply.error = zk::err::ok;
    jute::writer results(reply.body);
    commit::write_failed_multi(results, waiting.ops.size(), transaction.failed_part, transaction.error);
  }
  return reply;
}

void forwarder::on_sync_reply(zxid_t last, effects& fx) {
  if (syncs_.empty()) throw link_error("it answers a sync that was not sent");
  auto& [reply, attaches, is_own] = syncs_.front();
  // The writes that came through the client's former server until now do not mean that the client has gone back there.
  if (attaches != 0) attached_[attaches] = {true, now_ms_};
  reply.after = last;
  if (!is_own) add_reply(std::move(reply), fx);
  syncs_.pop_front();
}

void forwarder::on_revalidated(session_id session, bool is_valid, effects& fx) {
  if (revalidations_.empty() || revalidations_.front().session != session)
    throw link_error("it answers a revalidation that was not sent");
  const auto id = revalidations_.front().id;
  revalidations_.pop_front();
  if (id == 0) return;
  if (!is_valid) return add_reply({id, zk::err::session_expired, 0, {}}, fx);
  attached_[session] = {true, now_ms_};
  // The client must not be served before the writes that it has sent through its former server.
  send_sync(session, id, {}, fx.send);
  syncs_.back().attaches = session;
}

void forwarder::touch(const std::vector<session_id>& sessions) {
  touched_.insert(sessions.begin(), sessions.end());
  for (const auto session : sessions)
    if (const auto found = attached_.find(session); found != attached_.end()) found->second.heard_ms = now_ms_;
}

void forwarder::answer_ping(const tree::database* db, effects& fx) {
  std::string sessions;
  for (const auto session : std::exchange(touched_, {}))
    if (const auto* known = db != nullptr ? db->find_session(session) : nullptr)
      jute::writer(sessions).numbers(session, known->timeout_ms);
  write_packet(fx.send, packet_type::ping, 0, sessions);
}

void forwarder::on_link_lost() {
  syncs_.clear();
  revalidations_.clear();
  parent_acls_ = {};
  for (auto& [session, state] : attached_) state.is_claimed = false;
}

void forwarder::forget_requests() {
  waiting_.clear();
  writes_.clear();
  parent_acls_ = {};
}

std::vector<session_id> forwarder::sessions(const tree::database* db) const {
  std::vector<session_id> list;
  list.reserve(attached_.size());
  for (const auto& [session, state] : attached_) {
    const auto* known = db != nullptr ? db->find_session(session) : nullptr;
    if (known == nullptr || now_ms_ - state.heard_ms <= known->timeout_ms / 2) list.push_back(session);
  }
  std::ranges::sort(list);
  return list;
}

}  // namespace troupe::mirror
