#include "cluster/commit/pipeline/write_completer.hpp"

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include "cluster/commit/ask_by_create.hpp"
#include "cluster/commit/call.hpp"
#include "cluster/commit/refused_pipelines.hpp"
#include "cluster/commit/results.hpp"
#include "cluster/members/members_record.hpp"
#include "schema/settlement.hpp"

namespace troupe::commit {

namespace {

/// Nothing unless the request is a call.
std::optional<call_reply_form> call_reply_form_of(const waiting& request) {
  if (request.op != zk::op::call && request.bytes.empty()) return {};
  return call_reply_form{request.op, request.bytes, request.text};
}

after_reply after_reply_to(zk::op op) {
  return op == zk::op::close_session ? after_reply::close : after_reply::keep_open;
}

const waiting& queued_request(connection& client, std::uint64_t number, std::uint64_t id) {
  const auto* request = client.queue.find(number);
  if (!request) throw std::logic_error("commit: a second outcome of request " + std::to_string(id));
  return *request;
}

}  // namespace

void write_completer::on_applied(std::uint64_t id, std::string_view result, effects& fx) {
  const auto entry = pending_.settle(id);
  auto* client = connections_.find(entry.conn);
  if (!client) return;  // disconnected meanwhile
  client->last_committed_request = entry.number;
  const auto& request = queued_request(*client, entry.number, id);
  if (request.op == zk::op::create_session) return complete_session_request(*client, entry.number, zk::err::ok, fx);
  audit_.record_committed(*client, request, replica_.applied(), fx);
  const auto call = call_reply_form_of(request);
  replies_.complete(*client, entry.number, after_reply_to(request.op), fx, [&](jute::writer& out) {
    if (request.op == zk::op::settle) return write_settlement(out, client->session, request);
    write_reply_header(out, request.xid, replica_.zxid(), zk::err::ok);
    if (request.op == zk::op::reconfig) return write_members(out);
    if (call) return write_call_reply(out, *call, result);
    write_result(out, request.op, replica_.applied());
  });
}

void write_completer::on_interrupted_call(connection& client, std::uint64_t number, effects& fx) {
  client.phase = connection::state::closing;
  const auto xid = client.queue.find(number)->xid;
  replies_.complete(client, number, after_reply::close, fx, [&](jute::writer& out) {
    write_call_outcome(out, xid, replica_.zxid(), {}, connection_loss, wire::interrupted_call);
  });
}

void write_completer::on_outcomes(std::vector<reply_only> outcomes, effects& fx) {
  // After a membership change the leader may be a quorum by itself. Its new outcomes then overtake older ones that still
  // wait for confirmation. An older outcome must not queue behind those, or the reads behind it would see later writes.
  for (auto& outcome : outcomes) {
    const bool is_in_order = outcomes_.empty() || outcomes_.back().after <= outcome.after;
    const auto place =
        is_in_order ? outcomes_.end() : std::ranges::upper_bound(outcomes_, outcome.after, {}, &reply_only::after);
    outcomes_.insert(place, std::move(outcome));
  }
  release_outcomes(fx);
}

void write_completer::release_first_outcome(effects& fx) {
  const auto outcome = std::move(outcomes_.front());
  outcomes_.pop_front();
  barrier_.on_outcome(outcome.id);
  refused_.before_completion(outcome.id, fx);
  const auto entry = pending_.settle(outcome.id);
  auto* client = entry.conn ? connections_.find(entry.conn) : nullptr;
  if (!client) return;  // disconnected meanwhile
  const auto& request = queued_request(*client, entry.number, outcome.id);
  if (outcome.error == zk::err::session_moved) return connections_.close(*client, fx);
  if (request.op == zk::op::create_session) return complete_session_request(*client, entry.number, outcome.error, fx);
  const auto call = call_reply_form_of(request);
  // A call or an actor may fail with the same code, and a membership change must not begin hours after it was asked for.
  const bool is_refusal = outcome.error == zk::err::system_error || outcome.error == refused_alone;
  const bool lacks_room = is_refusal && !call && request.op != zk::op::ask && request.op != zk::op::reconfig;
  // The retries of applications would flood the audit log.
  if (!lacks_room || refused_.wants_error(*client)) audit_.record_outcome(*client, request, outcome, fx);
  if (lacks_room) return refused_.add(*client, entry.number, outcome, fx);
  replies_.complete(*client, entry.number, after_reply_to(request.op), fx, [&](jute::writer& out) {
    if (request.op == zk::op::ask) return write_answer(out, request, replica_.zxid(), outcome.error, outcome.body);
    if (call) return write_call_outcome(out, request.xid, replica_.zxid(), *call, outcome.error, outcome.body);
    write_reply_header(out, request.xid, replica_.zxid(), outcome.error);
    if (outcome.error == zk::err::ok) out.out() += outcome.body;
  });
}

void write_completer::complete_session_request(connection& client, std::uint64_t number, zk::err error, effects& fx) {
  const bool is_upgrade = client.phase != connection::state::connecting;  // of a local session
  if (is_upgrade) return replies_.complete_silently(client, number, fx);
  if (!opener_.on_leaders_answer(client, error, fx)) return;
  client.queue.pop();
  router_.resume(client, fx);
}

void write_completer::write_settlement(jute::writer& out, session_id session, const waiting& request) const {
  const auto applied = results_.list(session, jute::reader(request.request).i64());
  write_reply_header(out, request.xid, replica_.zxid(), applied ? zk::err::ok : connection_loss);
  if (applied) out.out() += *applied;
}

/// ZooKeeper answers reconfig with a GetDataResponse of /zookeeper/config.
void write_completer::write_members(jute::writer& out) const {
  const auto& db = replica_.db();
  const auto* config = db.find(members::config_path);
  out.buffer(db.data_of(*config));
  zk::write(out, db.stat_of(*config));
}

}  // namespace troupe::commit
