#pragma once
/// One line server.N of ZooKeeper's configurations: what stands behind its '='.

#include <optional>
#include <string>

#include "schema/endpoint.hpp"

namespace troupe {

/// ZooKeeper allows server.0, but the node id 0 means "no node". 255 would give session ids that ZooKeeper reads as TTLs.
inline constexpr std::uint8_t node_of_server_zero = 254;

struct server_line {
  endpoint address;  ///< for peers: Troupe speaks all of it at ZooKeeper's first port
  std::uint16_t election_port = 0;
  bool observer = false;
  std::optional<std::string> client_host;  ///< in the form since 3.5, before the client port
  std::uint16_t client_port = 0;           ///< 0: not said here
  std::string rest;                        ///< more addresses of the same server, which Troupe does not use
  std::optional<std::string> secure_client_host{};
  std::uint16_t secure_client_port = 0;  ///< for TLS, in the form of ZooKeeper 3.10
};

/// "host:2888:3888", then perhaps ":observer" or ":participant", then perhaps ";2181" or ";address:2181", then perhaps a TLS
/// port in the same form. Nothing if it is not that.
std::optional<server_line> parse_server_line(const std::string&);

}  // namespace troupe
