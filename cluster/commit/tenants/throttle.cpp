#include "cluster/commit/tenants/throttle.hpp"

#include <cstdlib>
#include <utility>

#include "base/hex.hpp"

namespace troupe::commit {

namespace {

/// A round looks at every throttled connection, so not each batch of requests starts one.
constexpr std::int64_t release_interval_ms = 10;
constexpr std::size_t max_released_frames = 2'048;  ///< in one round

/// The gateway does not read the keep-alives of an actor client with many requests outstanding. Such a client gets a
/// reply after this fraction of its session timeout at the latest, or it would take the node for dead.
constexpr std::int32_t actor_reply_divisor = 4;

struct framed_request {
  zk::op op;
  std::string_view body;
};

/// The router deals with a frame that is too short.
framed_request request_in(std::string_view frame) {
  jute::reader in(frame);
  in.i32();  // xid
  const auto op = static_cast<zk::op>(in.i32());
  return in.ok() ? framed_request{op, in.rest()} : framed_request{zk::op::error, {}};
}

}  // namespace

bool throttle::admit_limited(connection& client, std::string_view frame, effects& fx) {
  const bool is_throttled = held_.contains(client.id);
  if (is_throttled && request_in(frame).op == zk::op::ping) return true;
  const auto result = is_throttled ? verdict::wait : judge(client, frame, nullptr, fx);
  if (result == verdict::wait) hold(client, frame, fx);
  return result == verdict::pass;
}

throttle::verdict throttle::judge(connection& client, std::string_view frame, held_frames* held, effects& fx) {
  auto& accounts = meters_.accounts;
  const auto [op, body] = request_in(frame);
  // A client logs in before it is judged, so that a superuser gets in from an address that is at its limit.
  if (accounts.empty() || op == zk::op::auth || op == zk::op::sasl || op == zk::op::close_session) return verdict::pass;
  if (!enroll(client, fx)) return verdict::closed;
  if (op == zk::op::ping) return verdict::pass;
  const bool is_charged = held ? charge_held(client, *held) : accounts.try_charge(client, op, body, clock_.wall_ms());
  return is_charged ? verdict::pass : verdict::wait;
}

/// Each tenant is charged as soon as its rate allows, because two busy tenants may never have tokens at the same time.
/// The list also saves parsing a large multi again in every round.
bool throttle::charge_held(const connection& client, held_frames& held) {
  auto& accounts = meters_.accounts;
  const auto [op, body] = request_in(held.frames.front());
  auto& unpaid = held.unpaid ? *held.unpaid : held.unpaid.emplace(accounts.tenants_of(client, op, body));
  accounts.charge_available(unpaid, body.size(), clock_.wall_ms());
  const bool is_overdue = on_actor_port(client.id) && clock_.uptime_ms() - held.waits_since_ms >=
                                                          sessions_.timeout_ms_of(client) / actor_reply_divisor;
  if (!is_overdue) return unpaid.empty();
  accounts.take(unpaid, 1, body.size());
  return true;
}

bool throttle::enroll(connection& client, effects& fx) {
  const auto* exceeded = meters_.accounts.enroll(client);
  if (!exceeded) return true;
  fx.log.push_back("closed the connection of session " + to_hex(client.session) + ": tenant " + exceeded->tenant +
                   " is at its limit of " + std::to_string(exceeded->connections) +
                   " connections to this node; see `troupe limit`");
  ++closed_connections_;
  meters_.accounts.forget(client.id);
  connections_.close(client, fx);
  return false;
}

void throttle::hold(connection& client, std::string_view frame, effects& fx) {
  sessions_.touch(client);
  const auto [entry, is_first] = held_.try_emplace(client.id);
  auto& held = entry->second;
  if (is_first) {
    held.waits_since_ms = clock_.uptime_ms();
    turns_.push_back(client.id);
    fx.throttled.push_back({client.id, true});
  }
  held.bytes += frame.size();
  if (held.frames.size() == max_waiting_requests || held.bytes > max_waiting_bytes)
    return connections_.close(client, fx);
  held.frames.emplace_back(frame);
  ++delayed_requests_;
  const auto [op, body] = request_in(frame);
  meters_.accounts.count_delay(client, op, body, clock_.wall_ms());
}

void throttle::release_due(effects& fx) {
  if (std::abs(clock_.wall_ms() - released_ms_) < release_interval_ms) return;  // the wall clock may go back
  released_ms_ = clock_.wall_ms();
  std::deque<conn_id> blocked;
  for (std::size_t released = 0; !turns_.empty() && released < max_released_frames;) {
    const auto id = turns_.front();
    turns_.pop_front();
    const auto result = release_one(id, fx);
    if (result == verdict::wait) blocked.push_back(id);
    if (result != verdict::pass) continue;
    ++released;
    if (held_.contains(id)) turns_.push_back(id);
  }
  turns_.insert(turns_.begin(), blocked.begin(), blocked.end());
}

throttle::verdict throttle::release_one(conn_id id, effects& fx) {
  const auto entry = held_.find(id);
  if (entry == held_.end()) return verdict::closed;
  auto& held = entry->second;
  auto* client = connections_.find(id);
  const auto result = client ? judge(*client, held.frames.front(), &held, fx) : verdict::closed;
  if (result == verdict::closed) held_.erase(entry);
  if (result != verdict::pass) return result;
  const auto frame = std::move(held.frames.front());
  held.frames.pop_front();
  held.unpaid.reset();
  held.bytes -= frame.size();
  held.waits_since_ms = clock_.uptime_ms();
  if (held.frames.empty()) {
    held_.erase(entry);
    fx.throttled.push_back({id, false});
  }
  // The router takes a frame for a sign of life, but this one is old. Failover must know when the client last spoke.
  const auto last_heard_ms = client->last_heard_ms;
  router_.on_frame(*client, frame, fx);
  if (auto* still_open = connections_.find(id)) still_open->last_heard_ms = last_heard_ms;
  return verdict::pass;
}

void throttle::on_closed(conn_id id) {
  meters_.accounts.forget(id);
  held_.erase(id);
  if (held_.empty()) turns_.clear();
}

void throttle::on_tick(effects& fx) {
  meters_.top.on_tick(clock_.uptime_ms());
  update_limits(fx);
  release(fx);
}

void throttle::set_configured_limits(tenant_limits limits, effects& fx) {
  source_.set_configured(std::move(limits));
  update_limits(fx);
}

void throttle::update_limits(effects& fx) {
  auto limits = source_.poll(replica_.db(), fx.log);
  if (!limits) return;
  meters_.accounts.set_limits(*limits, clock_.wall_ms());
  for (auto& [id, held] : held_) held.unpaid.reset();
  fx.limits = std::move(limits);
  if (meters_.accounts.empty()) return;
  // Connections that are open already stay, even beyond a new limit.
  const auto is_open = [](const connection& client) { return client.phase == connection::state::open; };
  for (const auto id : connections_.ids_where(is_open)) meters_.accounts.enroll(*connections_.find(id));
}

tenant_report throttle::report() const {
  tenant_report result;
  meters_.top.report(replica_.db(), !settings_.enforced_schemes.empty(), result);
  result.tenants = meters_.accounts.statuses();
  result.delayed_requests = delayed_requests_;
  result.throttled_connections = held_.size();
  result.closed_connections = closed_connections_;
  return result;
}

}  // namespace troupe::commit
