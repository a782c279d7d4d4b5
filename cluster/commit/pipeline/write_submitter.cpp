#include "cluster/commit/pipeline/write_submitter.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/text.hpp"

namespace troupe::commit {

namespace {

/// Only the library asks for the results of its writes, so no node keeps those of other clients.
std::int32_t call_number(const connection& client, std::int32_t xid) { return on_actor_port(client.id) ? xid : 0; }

bool has_superusers(const settings& config) {
  return !config.super_digest.empty() || !config.sasl_super_users.empty() || !config.x509_super_user.empty() ||
         !config.operator_tokens.empty();
}

/// A node without superusers must be able to end an upgrade too. So a client on its machine counts as one, for that request only.
credentials_pointer credentials_for(zk::op op, const connection& client, const settings& config) {
  const auto is_local = [](const zk::id& id) { return id.scheme == "ip" && is_loopback(id.name); };
  if (op != zk::op::raise_level || has_superusers(config) || std::ranges::none_of(*client.creds, is_local))
    return client.creds;
  auto extended = *client.creds;
  extended.push_back({"super", ""});
  return std::make_shared<const tree::credentials>(std::move(extended));
}

}  // namespace

bool write_submitter::submit(connection& client, waiting&& request, std::string_view body, effects& fx) {
  if (!connections_.require_room(client, request.bytes.size() + body.size(), fx)) return false;
  const auto op = request.op;
  const auto xid = request.xid;
  const auto creds = credentials_for(op, client, settings_);
  request.creds = creds;
  request.request = body;
  if (op == zk::op::close_session) client.phase = connection::state::closing;
  client.largest_write_bytes = std::max(body.size(), client.queue.empty() ? 0 : client.largest_write_bytes);
  client.read_work_behind_last_write = 0;
  const auto id = pending_.add(client.id, client.queue.push(std::move(request)));
  if (client.queue.size() == 1) client.pipeline = id;
  const auto session = client.has_local_session ? session_id{0} : client.session;  // the leader knows no local session
  send_to_leader({settings_.self, id, session, op, body, *creds, pipeline_of(client), call_number(client, xid)}, xid,
                 creds, fx);
  return true;
}

std::uint64_t write_submitter::submit_own_sync(effects& fx) {
  std::string body;
  jute::writer(body).ustring("/");
  return submit_own(zk::op::sync, body, fx);
}

std::uint64_t write_submitter::submit_own(zk::op op, std::string_view body, effects& fx) {
  const auto id = pending_.reserve_id();
  const auto nobody = std::make_shared<const tree::credentials>();
  send_to_leader({settings_.self, id, 0, op, body, *nobody}, 0, nobody, fx);
  return id;
}

void write_submitter::resend(const connection& client, std::uint64_t id, session_id session, const waiting& request,
                             effects& fx) {
  send_to_leader({settings_.self, id, session, request.op, request.request, *request.creds, pipeline_of(client),
                  call_number(client, request.xid)},
                 request.xid, request.creds, fx);
}

pipeline_id write_submitter::pipeline_of(const connection& client) const {
  if (client.refusal.has_lost_write) return after_lost_write;
  const bool keeps_connection =
      settings_.fails_refused_writes || client.takes_limit_errors() || client.looks_for_keeper;
  return keeps_connection ? no_pipeline : client.pipeline;
}

void write_submitter::send_to_leader(const request_view& request, std::int32_t xid, const credentials_pointer& creds,
                                     effects& fx) {
  if (service_.leads()) return prepare(request, creds, fx);
  fx.forward.push_back({request.id, request.session, xid, request.op, std::string(request.body), creds,
                        request.pipeline, request.call != 0});
}

void write_submitter::prepare(const request_view& request, const credentials_pointer& creds, effects& fx) {
  const auto before = load();
  const bool calls_plugin = preparation_.calls_plugin(request);
  has_new_calls_ = has_new_calls_ || calls_plugin;
  const bool may_pass = !calls_plugin && preparation_.has_room();
  if (may_pass && backlog_.is_quiet(before)) return prepare_now(request, fx);
  if (may_pass && backlog_.try_pass(request, before)) {
    prepare_now(request, fx);
    return backlog_.on_prepared(before, load());
  }
  backlog_.push({request.origin,
                 {request.id, request.session, request.call, request.op, std::string(request.body), creds,
                  request.pipeline, request.call != 0}},
                before);
}

void write_submitter::prepare_now(const request_view& request, effects& fx) {
  preparation_.prepare(request, clock_.wall_ms(), fx.proposals);
  collect_refusals(fx);
}

void write_submitter::collect_refusals(effects& fx) {
  fx.level_missing = std::max(fx.level_missing, preparation_.take_level_missing());
  fx.memory_refusals += preparation_.take_memory_refusals();
  if (auto reason = preparation_.take_refusal(); !reason.empty()) fx.log.push_back(std::move(reason));
}

void write_submitter::drain_backlog(effects& fx) {
  backlog_.on_applied(load());
  has_new_calls_ = false;
  std::optional<write_scheduler::queued_write> write;
  pipeline_load before;
  const auto until_call = [&] {
    while (!backlog_.empty() && preparation_.has_room()) {
      before = load();
      write = backlog_.pop(before);
      if (!write) break;
      prepare_now(view_of(write->origin, write->request), fx);
      if (preparation_.awaited_call()) break;
      backlog_.on_prepared(before, load());
    }
    return preparation_.awaited_call();
  };
  extension::run_with_calls(preparation_.types(), until_call, [&](extension::outcome result) {
    preparation_.complete_call(std::move(result), fx.proposals);
    collect_refusals(fx);
    backlog_.on_prepared(before, load());
  });
}

void write_submitter::restart(const tree::database& db, effects& fx) {
  backlog_.clear();
  fx.forward.clear();
  fx.proposals.clear();
  if (!service_.leads()) return preparation_.stop();
  preparation_.start(db);
  // The ACLs come first, because only the leader of an empty tree proposes them. Both precede the writes that have waited.
  preparation_.bootstrap(settings_.bootstrap_acls, clock_.wall_ms(), fx.proposals);
  preparation_.raise_level(clock_.wall_ms(), fx.proposals);
}

}  // namespace troupe::commit
