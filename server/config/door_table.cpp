#include "server/config/door_table.hpp"

#include <algorithm>
#include <format>

namespace troupe {

namespace {

endpoint own_peer_address(const node_config& config) {
  const auto self = std::ranges::find(config.members, config.id, &member_config::id);
  return config.peer_address.value_or(self != config.members.end() ? self->address : endpoint{});
}

door::tls_use tls_use_of(bool has_tls, bool is_required) {
  if (!has_tls) return door::tls_use::none;
  return is_required ? door::tls_use::required : door::tls_use::optional;
}

/// Reading a configuration looks up no names, so other names count as different addresses.
bool share_address(const endpoint& one, const endpoint& other) {
  const auto is_all = [](const std::string& host) { return host == "0.0.0.0" || host == "::"; };
  const auto numeric = [](const std::string& host) { return host == "localhost" ? "127.0.0.1" : host; };
  return one.port == other.port && (is_all(one.host) || is_all(other.host) || numeric(one.host) == numeric(other.host));
}

}  // namespace

std::vector<door> doors_of(const node_config& config) {
  using enum door::kind;
  const auto& c = config;
  constexpr auto plain = door::tls_use::none;
  constexpr auto only_tls = door::tls_use::required;
  const bool checks_clients = c.tls.of_clients == tls::demand::need;
  // If both keys name the same port, one listener accepts both kinds of callers.
  const bool has_one_metrics_port = c.metrics_port == c.secure_metrics_port;
  const auto plain_metrics_port = has_one_metrics_port ? std::uint16_t{0} : c.metrics_port;
  // clang-format off
  std::vector<door> table{
      {clients, "client-port", "clients", {c.client_address, c.client_port},
       tls_use_of(c.client_port_tls, false), checks_clients},
      {secure_clients, "secure-client-port", "TLS clients", {c.secure_client_address, c.secure_client_port},
       only_tls, checks_clients},
      {actors, "actor-port", "actor clients", {c.actor_address, c.actor_port},
       plain},
      {secure_actors, "secure-actor-port", "TLS actor clients", {c.actor_address, c.secure_actor_port},
       only_tls, checks_clients},
      {http, "http-port", "HTTP", {c.http_address, c.http_port},
       tls_use_of(c.http_tls, c.http_tls_required), false, !c.http_port_required},
      {metrics, "metrics-port", "metrics", {c.metrics_address, plain_metrics_port},
       plain},
      {secure_metrics, "secure-metrics-port", "TLS metrics", {c.metrics_address, c.secure_metrics_port},
       tls_use_of(true, !has_one_metrics_port), c.metrics_tls.of_clients == tls::demand::need},
      {peers, "peer-address", "peers", own_peer_address(c),
       tls_use_of(!c.link_tls.certificate.empty(), c.link_tls_required), true},
  };
  // clang-format on
  std::erase_if(table, [](const door& one) { return one.where.port == 0; });
  return table;
}

std::vector<door_conflict> door_conflicts(const node_config& config) {
  const auto table = doors_of(config);
  std::vector<door_conflict> conflicts;
  for (auto later = table.begin(); later != table.end(); ++later) {
    const auto earlier =
        std::find_if(table.begin(), later, [&](const door& one) { return share_address(one.where, later->where); });
    if (earlier == later) continue;
    // The peer address often comes from `members`, so the other key is the one that has a line in the file.
    const auto& key = later->what == door::kind::peers ? earlier->key : later->key;
    conflicts.push_back({key, std::format("{} and {} cannot share the address {}: give '{}' another port",
                                          earlier->callers, later->callers, later->where.text(), key)});
  }
  return conflicts;
}

bool node_config::demands_certificates() const {
  return std::ranges::all_of(doors_of(*this),
                             [](const door& one) { return !one.serves_tree() || one.needs_certificate(); });
}

doors::demands demands_of(const node_config& config) {
  return {.login_schemes = config.enforced_schemes,
          .certificate = config.demands_certificates(),
          .checks_acls = !config.skips_acls};
}

}  // namespace troupe
