#include "server/node/listening.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <stdexcept>

#include "base/text.hpp"
#include "server/config/door_table.hpp"
#include "server/config/open_doors.hpp"

namespace troupe {
namespace {

/// Thousands come at once when another node dies. Who finds no room is heard a second later, at best.
constexpr int listen_backlog = 4096;

std::string text_of(const io::listener& l) {
  return joined(l.addresses(), " and ", [&](const auto& address) { return endpoint{address, l.port}.text(); });
}

/// Users of Testcontainers and similar tools wait for ZooKeeper's log line, and some of them also match its HOST/ADDRESS:PORT.
void log_binding_like_zookeeper(const std::string& host, std::uint16_t port) {
  spdlog::info("binding to port " + host + "/" + endpoint{host, port}.text() + " has succeeded");
}

io::listener open_door(const door& one) {
  auto port = io::listen_on(one.where.host, one.where.port, listen_backlog);
  spdlog::info("listening for " + one.callers + " at " + text_of(port));
  if (one.what == door::kind::secure_clients) log_binding_like_zookeeper(one.where.host, port.port);
  return port;
}

}  // namespace

std::string warning_of_loopback(const node_config& config, const std::vector<std::string>& addresses) {
  const auto is_elsewhere = [&](const member_config& m) { return m.id != config.id && !is_loopback(m.address.host); };
  if (!std::all_of(addresses.begin(), addresses.end(), is_loopback)) return {};
  if (std::none_of(config.members.begin(), config.members.end(), is_elsewhere)) return {};
  const auto& where = *config.peer_address;
  return "peers on other machines cannot reach this node: it listens for them at " + addresses.front() +
         " only, which is what " + where.host +
         " resolves to on this machine; set peer-address = \"0.0.0.0:" + std::to_string(where.port) + "\"";
}

std::string warning_of_open_links(const node_config& config, const std::vector<std::string>& addresses) {
  const bool has_secret = !config.link_secret.empty();
  const bool has_certificate = !config.link_tls.certificate.empty();
  if ((has_secret && config.link_secret_required) || (has_certificate && config.link_tls_required)) return {};
  if (std::all_of(addresses.begin(), addresses.end(), is_loopback)) return {};
  const std::string what = has_certificate && !has_secret
                               ? "peer-tls-certificate, then remove peer-tls-required = false"
                               : "peer-secret, then remove peer-secret-required = false";
  return "the peer port is not authenticated, so anyone who reaches it can act as a node of this ensemble: give all "
         "nodes a " +
         what;
}

io::listener open_client_port(const node_config& config) {
  auto port = io::listen_on(config.client_address, config.client_port, listen_backlog);
  spdlog::info("listening for clients at " + text_of(port));
  log_binding_like_zookeeper(config.client_address, port.port);
  return port;
}

io::listener open_peer_port(const node_config& config) {
  // A reconfiguration can move the port off loopback after the start.
  if (const auto refusal = refusal_of_peer_port(config); !refusal.empty()) throw std::runtime_error(refusal);
  auto port = io::listen_on(config.peer_address->host, config.peer_address->port, listen_backlog);
  spdlog::info("listening for peers at " + text_of(port));
  if (const auto warning = warning_of_loopback(config, port.addresses()); !warning.empty()) spdlog::warn(warning);
  if (const auto warning = warning_of_open_links(config, port.addresses()); !warning.empty()) spdlog::warn(warning);
  return port;
}

node_ports open_ports(const node_config& config) {
  node_ports ports;
  if (config.client_port != 0) ports.clients = open_client_port(config);
  for (const auto& one : doors_of(config)) {
    if (one.what == door::kind::secure_clients) ports.secure_clients = open_door(one);
    if (one.what == door::kind::actors) ports.actors = open_door(one);
    if (one.what == door::kind::secure_actors) ports.secure_actors = open_door(one);
  }
  if (config.peer_address) ports.peers = open_peer_port(config);
  return ports;
}

}  // namespace troupe
