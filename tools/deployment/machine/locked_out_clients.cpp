#include "tools/deployment/machine/locked_out_clients.hpp"

#include <arpa/inet.h>

#include <array>
#include <format>
#include <fstream>
#include <sstream>

#include "base/text.hpp"
#include "server/config/key.hpp"
#include "server/node/local_status.hpp"

namespace troupe::tools::deployment {

namespace {

/// The kernel prints an address as words of 32 bits, in the machine's byte order.
std::string address_in_tcp_table(const std::string& digits) {
  constexpr std::size_t word_digits = 8;
  std::array<std::uint32_t, 4> words{};
  for (std::size_t index = 0; index < std::min(digits.size() / word_digits, words.size()); ++index)
    words.at(index) = parse_integer<std::uint32_t>(digits.substr(index * word_digits, word_digits), 16).value_or(0);
  std::array<char, INET6_ADDRSTRLEN> buffer{};
  ::inet_ntop(digits.size() == word_digits ? AF_INET : AF_INET6, words.data(), buffer.data(), buffer.size());
  const std::string text = buffer.data();
  return text.contains('.') ? text.substr(text.rfind(':') + 1) : text;
}

}  // namespace

std::map<std::uint16_t, std::string> narrowed_ports(const node_settings& settings) {
  static const std::map<std::string, std::vector<std::string>> keys_of_ports{
      {"client-port", {"client-address", "client-port-tls"}},
      {"secure-client-port", {"secure-client-address", "tls-client-certificates"}},
      {"actor-port", {"actor-address"}},
      {"secure-actor-port", {"actor-address", "tls-client-certificates"}}};
  const auto& [now, next] = settings;
  std::map<std::uint16_t, std::string> ports;
  for (auto [port_key, further_keys] : keys_of_ports) {
    const auto port = parse_integer<std::uint16_t>(value_of(now, port_key)).value_or(0);
    if (port == 0) continue;
    further_keys.emplace_back("enforce-auth-schemes");
    if (port_key == "client-port" && value_of(now, "client-port-tls") == "true")
      further_keys.emplace_back("tls-client-certificates");
    for (const auto& key : further_keys)
      if (keys::narrows_access(*keys::find_key(keys::node_keys(), key), value_of(now, key), value_of(next, key)))
        ports[port] = key;
    if (value_of(next, port_key) != value_of(now, port_key)) ports[port] = port_key;
  }
  return ports;
}

std::map<std::string, std::uint64_t> locked_out_clients(pid_t node, const machine_state& machine,
                                                        const file_set& wanted) {
  std::map<std::string, std::uint64_t> clients;
  for (const auto& [issuer, identities] : actors::read_local_clients(node).value_or(tls::clients_by_issuer())) {
    if (!machine.installed.cas.contains(issuer) || wanted.cas.contains(issuer)) continue;
    for (const auto& [identity, connections] : identities) clients[identity] += connections;
  }
  if (!machine.running) return clients;
  const auto ports = narrowed_ports(*machine.running);
  for (const auto* table : {"tcp", "tcp6"}) {
    std::ifstream lines(std::format("/proc/{}/net/{}", node, table));
    for (std::string line, number, local, remote, state; !ports.empty() && std::getline(lines, line);) {
      std::istringstream(line) >> number >> local >> remote >> state;
      const auto port = ports.find(parse_integer<std::uint16_t>(local.substr(local.find(':') + 1), 16).value_or(0));
      constexpr std::string_view established = "01";
      if (port == ports.end() || state != established) continue;
      const auto address = address_in_tcp_table(remote.substr(0, remote.find(':')));
      ++clients[std::format("{} at port {}, by the key {}", address, port->first, port->second)];
    }
  }
  return clients;
}

}  // namespace troupe::tools::deployment
