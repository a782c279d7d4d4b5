#pragma once
/// Resolves host names to TCP addresses.

#include <sys/socket.h>

#include <cstdint>
#include <string>
#include <vector>

namespace troupe {

struct socket_address {
  sockaddr_storage where{};
  socklen_t size = 0;

  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&where); }
  int family() const { return where.ss_family; }
};

struct host_addresses {
  std::vector<socket_address> addresses;  ///< in the order in which to try them
  std::string error;                      ///< set if there are no addresses
};

/// Blocks while a name server is asked. With `numeric_only` it never blocks, and a host name is an error.
host_addresses resolve_host(const std::string& host, std::uint16_t port, bool numeric_only = false);

}  // namespace troupe
