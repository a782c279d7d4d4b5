#include "server/check/own_ports.hpp"

#include <arpa/inet.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <map>
#include <sstream>
#include <system_error>
#include <thread>

#include "base/net/io/socket.hpp"
#include "base/socket_address.hpp"
#include "base/text.hpp"
#include "server/config/door_table.hpp"

namespace troupe::actors {

namespace {

/// 0, or why these addresses cannot be listened on. Binds as the node itself will.
int try_bind(const std::vector<socket_address>& addresses) { return io::bind_all(addresses).empty() ? errno : 0; }

std::vector<door> required_doors(const node_config& config) {
  auto table = doors_of(config);
  std::erase_if(table, [](const door& one) { return one.is_optional; });
  return table;
}

host_addresses look_up(const door& place) {
  const auto& [host, port] = place.where;
  auto found = resolve_host(host, port);
  if (!found.error.empty()) found.error = "the host of '" + place.key + "' (" + host + ") is unknown: " + found.error;
  return found;
}

void check_port(const door& place, const held_ports& held, std::chrono::steady_clock::time_point deadline,
                std::vector<std::string>& errors) {
  const auto& where = place.where;
  const auto& key = place.key;
  const auto found = look_up(place);
  if (!found.error.empty()) {
    errors.push_back(found.error);
    return;
  }
  int failed = try_bind(found.addresses);
  if (failed == EADDRINUSE && held.contains(where.port)) return;
  while (failed == EADDRINUSE && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    failed = try_bind(found.addresses);
  }
  if (failed == EADDRINUSE) {
    errors.push_back(where.text() + " ('" + key +
                     "') is in use by another process: stop that process, or choose another port");
  } else if (failed != 0) {
    errors.push_back("cannot listen on " + where.text() + " ('" + key +
                     "'): " + std::generic_category().message(failed));
  }
}

/// The port of each listening socket in the network namespace of a process, by the target of its link in /proc/PID/fd.
std::map<std::string, std::uint16_t> listening_sockets(const std::filesystem::path& process) {
  constexpr std::size_t address_column = 1;
  constexpr std::size_t state_column = 3;
  constexpr std::size_t inode_column = 9;
  constexpr std::string_view listening = "0A";
  std::map<std::string, std::uint16_t> sockets;
  for (const auto* table : {"net/tcp", "net/tcp6"}) {
    std::ifstream lines(process / table);
    for (std::string line; std::getline(lines, line);) {
      std::array<std::string, inode_column + 1> columns;
      std::istringstream words(line);
      for (auto& column : columns) words >> column;
      if (columns[state_column] != listening) continue;
      const auto& address = columns[address_column];
      const auto port = parse_integer<std::uint16_t>(address.substr(address.find(':') + 1), 16);
      sockets["socket:[" + columns[inode_column] + "]"] = port.value_or(0);
    }
  }
  return sockets;
}

}  // namespace

held_ports held_ports::of_process(pid_t id) {
  const std::filesystem::path process = "/proc/" + std::to_string(id);
  const auto sockets = listening_sockets(process);
  held_ports held;
  std::error_code failed;
  for (std::filesystem::directory_iterator at(process / "fd", failed), end; !failed && at != end;
       at.increment(failed)) {
    std::error_code closed;
    const auto found = sockets.find(std::filesystem::read_symlink(at->path(), closed).string());
    if (found != sockets.end()) held.ports_.insert(found->second);
  }
  held.is_unknown_ = held.ports_.empty();
  return held;
}

std::vector<std::string> unusable_ports(const node_config& config, const held_ports& held, std::int64_t timeout_ms) {
  std::vector<std::string> errors;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(timeout_ms);
  for (const auto& place : required_doors(config)) check_port(place, held, deadline, errors);
  return errors;
}

std::vector<std::string> unresolved_names(const node_config& config) {
  std::vector<std::string> result;
  for (const auto& place : required_doors(config)) {
    auto found = look_up(place);
    const auto& host = place.where.host;
    if (found.error.empty() && !is_numeric_host(host) && try_bind(found.addresses) == EADDRNOTAVAIL)
      found.error = "the host of '" + place.key + "' (" + host +
                    ") has no address of this machine: check `id` and the DNS record";
    if (!found.error.empty()) result.push_back(std::move(found.error));
  }
  return result;
}

bool is_numeric_host(const std::string& host) {
  in_addr ignored{};
  return host.find(':') != std::string::npos || ::inet_aton(host.c_str(), &ignored) != 0;
}

}  // namespace troupe::actors
