#include "cluster/commit/clients/session_table.hpp"

#include <algorithm>
#include <utility>

namespace troupe::commit {

namespace {

/// Empty if the connection has no certificate.
std::string_view certificate_identity(const connection& client) {
  const auto found = std::ranges::find(*client.creds, "x509", &zk::id::scheme);
  return found != client.creds->end() ? std::string_view(found->name) : std::string_view();
}

}  // namespace

session_table::session_table(const settings& config, const node_clock& clock, const replica& state,
                             connection_table& connections)
    : settings_(config),
      clock_(clock),
      replica_(state),
      connections_(connections),
      next_id_(session::first_session_id(config.self, clock.wall_ms())),
      next_bound_serial_(session::first_bound_serial(clock.wall_ms())) {}

session_id session_table::next_id(const connection& client) {
  const auto identity = certificate_identity(client);
  if (!settings_.binds_sessions || identity.empty()) return next_id_++;
  // The serial numbers wrap around, so a session from before this node's start may have the id.
  for (;;) {
    const auto id = session::bound_session_id(settings_.self, next_bound_serial_++, identity);
    if (replica_.db().find_session(id) == nullptr) return id;
  }
}

session::optional_secret session_table::new_secret(session_id id) const {
  if (settings_.admits_anonymous() || replica_.db().level() < level_since("OpenSession.secret")) return {};
  return session::secret_of(id, settings_.nonce_secret);
}

session::password_bytes session_table::password_for_client(session_id id) const {
  const auto of_zookeeper = session::password_of(id);
  if (is_local(id)) return local_secret(id).value_or(of_zookeeper);
  const auto* global = replica_.db().find_session(id);
  return global != nullptr && !global->secret_is_waived ? global->secret.value_or(of_zookeeper) : of_zookeeper;
}

bool session_table::has_password(session_id id, std::string_view password) const {
  const auto* global = replica_.db().find_session(id);
  if (global == nullptr && !is_local(id)) return session::may_be_password(id, password);
  // A client may have missed the connect response with ZooKeeper's password, so a waived secret still fits.
  if (global != nullptr && global->secret && session::secret_fits(*global->secret, password)) return true;
  return session::secret_fits(password_for_client(id), password);
}

bool session_table::may_resume(const connection& client, session_id id, std::string_view password) const {
  return has_password(id, password) &&
         (!settings_.binds_sessions || session::admits_identity(id, certificate_identity(client)));
}

std::int32_t session_table::timeout_ms_of(const connection& client) const {
  if (const auto* global = replica_.db().find_session(client.session)) return global->timeout_ms;
  const auto local = local_.find(client.session);
  return local != local_.end() ? local->second.timeout_ms : settings_.min_session_timeout_ms;
}

void session_table::touch_first_in_round(connection& client) {
  client.touch_round = touch_round_;
  if (!client.has_local_session) return touched_.push_back(client.session);
  const auto local = local_.find(client.session);
  if (local != local_.end()) local->second.last_heard_ms = clock_.uptime_ms();
}

std::vector<session_id> session_table::take_touched() {
  ++touch_round_;
  return std::exchange(touched_, {});
}

void session_table::put_local(session_id session, std::int32_t timeout_ms) {
  const auto secret = is_local(session) ? local_secret(session) : new_secret(session);
  local_[session] = {timeout_ms, clock_.uptime_ms(), secret};
}

void session_table::expire_local(effects& fx) {
  for (auto next = local_.begin(); next != local_.end();) {
    const auto entry = next++;
    const auto silent_ms = clock_.uptime_ms() - entry->second.last_heard_ms;
    if (silent_ms <= entry->second.timeout_ms + settings_.tick_ms) continue;
    auto* client = connections_.find_by_session(entry->first);
    local_.erase(entry);
    if (client) connections_.close(*client, fx);
  }
}

}  // namespace troupe::commit
