#include "cluster/commit/clients/session_opener.hpp"

#include <algorithm>
#include <format>
#include <utility>
#include <vector>

#include "base/hex.hpp"
#include "cluster/commit/call.hpp"
#include "cluster/session/password.hpp"

namespace troupe::commit {

namespace {

bool request_creates_ephemeral(zk::op op, std::string_view body) {
  if (op == zk::op::multi) {
    std::vector<operation> parts;
    return decode_multi(body, parts) && std::any_of(parts.begin(), parts.end(), creates_ephemeral);
  }
  operation single;
  jute::reader record(body);
  return decode(op, record, single) && creates_ephemeral(single);
}

std::string_view bytes_of_secret(const session::optional_secret& secret) {
  return secret ? std::string_view(secret->data(), secret->size()) : std::string_view();
}

}  // namespace

void session_opener::on_members(const zab::membership& now) {
  standalone_ = now.members.size() == 1 && now.find(settings_.self) != nullptr;
}

/// Whether this leader may have proposed the zxid without having applied it yet. A client can have seen such a zxid, because a learner
/// can apply a transaction before its leader does. Pending zxids follow the last applied zxid without a gap, or begin a new epoch.
bool session_opener::may_be_pending(zxid_t zxid) const {
  const auto before_pending = std::max(replica_.zxid(), make_zxid(epoch_of(zxid), 0));
  return zxid > before_pending && std::cmp_less_equal(zxid - before_pending, writes_.pending_transactions());
}

void session_opener::on_connect_request(connection& client, std::string_view frame, effects& fx) {
  const auto request = decode_connect(frame, on_actor_port(client.id));
  if (!request || replica_.has_returned()) return connections_.close(client, fx);
  // A node with the key `mirror` admits connections without a leader, but only for the orders of `troupe migrate`.
  if (service_.current_role == role::looking && !service_.read_only) return connections_.close(client, fx);
  if (service_.read_only && !request->read_only)
    return connections_.close(client, fx);  // another node may have a leader
  client.sent_read_only_flag = request->has_read_only;
  const bool reattaches = request->session != 0;
  const bool may_resume = sessions_.may_resume(client, request->session, request->password);
  // The session must not expire while this request is in flight, or while its client looks for a node that is not behind.
  if (reattaches && may_resume) sessions_.touch(request->session);
  if (request->last_zxid_seen > replica_.zxid()) {
    // A standalone node has applied its whole log only once it leads.
    const bool is_lost = service_.leads() && !may_be_pending(request->last_zxid_seen);
    // A learner that only lags within its epoch is no news, because the client finds another node.
    const bool lacks_epoch =
        service_.current_role == role::following && epoch_of(request->last_zxid_seen) > epoch_of(replica_.zxid());
    if (is_lost || lacks_epoch)
      fx.clients_ahead.push_back({client.creds->front().name, request->session, request->last_zxid_seen});
    if (!is_lost || !standalone_) {
      if (is_lost || lacks_epoch)
        fx.log.push_back("closed the connection of the client at " + client.creds->front().name +
                         ", which has seen zxid " + to_hex(request->last_zxid_seen) + ", but this node's last is " +
                         to_hex(replica_.zxid()) +
                         ". If this repeats, the data was probably replaced by an older copy, or the client comes from "
                         "another ensemble: restart the client");
      return connections_.close(client, fx);
    }
    // No other node can have what the client has seen, so the client would reconnect forever.
    fx.log.push_back("a client has seen transaction " + to_hex(request->last_zxid_seen) +
                     ", but the data of this standalone node ends at " + to_hex(replica_.zxid()) +
                     ": the data was lost, or replaced by an older copy. Earlier sessions are reported as expired");
    if (reattaches) return refuse(client, fx);
  }
  if (reattaches) {
    if (!may_resume) return refuse_to_resume(client, *request, fx);
    if (auto* former = connections_.find_by_session(request->session)) connections_.close(*former, fx);
  }
  const auto timeout_ms =
      std::clamp(request->timeout_ms, settings_.min_session_timeout_ms, settings_.max_session_timeout_ms);
  if (connect_without_leader(client, *request, timeout_ms, fx)) return;
  client.phase = connection::state::connecting;
  client.session = reattaches ? request->session : sessions_.next_id(client);
  if (reattaches) client.offered_password = request->password;
  const auto secret = reattaches ? session::optional_secret() : sessions_.new_secret(client.session);
  submit(client, {client.session, timeout_ms, reattaches, bytes_of_secret(secret)}, fx);
}

void session_opener::refuse_to_resume(connection& client, const connect_request& request, effects& fx) {
  const auto log = [&](std::string_view reason) {
    fx.log.push_back(std::format("refused to resume session {} for the client at {}: {}", to_hex(request.session),
                                 client.creds->front().name, reason));
  };
  if (sessions_.has_password(request.session, request.password)) {
    log("the session was opened with a certificate of another identity");
  } else if (session::password_fits(request.session, request.password)) {
    // The owner may have that password from a node that has applied a hold before this one, so it must be able to try again.
    log("the session has a secret password, but the client sent the one that follows from the session's id");
    return connections_.close(client, fx);
  }
  refuse(client, fx);
}

bool session_opener::on_leaders_answer(connection& client, zk::err error, effects& fx) {
  // The session may have been closed while the request was in flight.
  const auto* known = error == zk::err::ok ? replica_.db().find_session(client.session) : nullptr;
  const auto offered = std::exchange(client.offered_password, {});
  if (known == nullptr || (!offered.empty() && !sessions_.has_password(client.session, offered))) {
    refuse(client, fx);
    return false;
  }
  accept(client, client.session, known->timeout_ms, fx);
  return true;
}

bool session_opener::connect_without_leader(connection& client, const connect_request& request, std::int32_t timeout_ms,
                                            effects& fx) {
  if (sessions_.is_local(request.session)) {
    accept_local(client, request.session, timeout_ms, fx);
    return true;
  }
  if (request.session != 0) {
    if (!service_.read_only) return false;
    // Only a quorum knows whether a global session lives. ZooKeeper's clients would take a renewal as proof that it does,
    // and a refusal as its expiry, so they get no answer.
    if (!on_actor_port(client.id)) {
      connections_.close(client, fx);
      return true;
    }
    // An actor client counts as disconnected here. If this node does not know its session, the client reads under a new
    // local session meanwhile, and keeps its own for a node with a quorum.
    if (const auto* known = replica_.db().find_session(request.session)) {
      accept(client, request.session, known->timeout_ms, fx);
      return true;
    }
  }
  // A client that has only seen zxid 0 would get no replay for its persistent watches when it returns.
  const bool may_be_local = settings_.local_sessions && request.may_be_local && replica_.zxid() != 0;
  if (!service_.read_only && !may_be_local) return false;
  accept_local(client, sessions_.next_id(client), timeout_ms, fx);
  return true;
}

void session_opener::accept_local(connection& client, session_id session, std::int32_t timeout_ms, effects& fx) {
  sessions_.put_local(session, timeout_ms);
  client.has_local_session = true;
  accept(client, session, timeout_ms, fx);
}

void session_opener::accept(connection& client, session_id session, std::int32_t timeout_ms, effects& fx) {
  connections_.attach(client, session, fx);
  client.phase = connection::state::open;
  sessions_.touch(client);
  connections_.send(client, after_reply::keep_open, fx, [&](jute::writer& out) {
    write_connect_response(out, session, sessions_.password_for_client(session), timeout_ms,
                           client.sent_read_only_flag || on_actor_port(client.id), service_.read_only);
    if (on_actor_port(client.id)) out.i64(replica_.zxid());  // Welcome.zxid
  });
}

void session_opener::refuse(connection& client, effects& fx) {
  connections_.send(client, after_reply::close, fx,
                    [&](jute::writer& out) { write_connect_response(out, 0, {}, 0, client.sent_read_only_flag); });
}

session_opener::upgrade_result session_opener::upgrade_if_needed(connection& client, zk::op op, std::string_view body,
                                                                 effects& fx) {
  const bool is_call = op == zk::op::call || calls(op, body);  // a request type may create anything
  if (!is_call && !request_creates_ephemeral(op, body)) return upgrade_result::proceed;
  if (!settings_.upgrades_local_sessions) return is_call ? upgrade_result::proceed : upgrade_result::forbidden;
  const auto timeout_ms = sessions_.local_timeout_ms(client.session);
  const auto secret = sessions_.local_secret(client.session);
  sessions_.erase_local(client.session);
  client.has_local_session = false;
  client.touch_round = 0;  // What the client sent in this round renewed only the local session.
  client.upgrade_request = client.queue.front_number() + client.queue.size();
  const bool is_open = submit(client, {client.session, timeout_ms, false, bytes_of_secret(secret)}, fx);
  return is_open ? upgrade_result::proceed : upgrade_result::connection_closed;
}

bool session_opener::submit(connection& client, const session_request& request, effects& fx) {
  return writes_.submit(client, {waiting::kind::write, zk::op::create_session, 0, {}}, encode(request), fx);
}

}  // namespace troupe::commit
