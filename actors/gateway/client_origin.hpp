#pragma once
/// Where a connection comes from, for events and the server log.

#include <format>
#include <string>

#include "actors/gateway/connection.hpp"

namespace troupe::gateway {

/// A connection within the node has no port. The HTTP port makes such connections to the client port for its callers, and
/// custom actors make them to the actor port.
inline std::string origin_of(const connection& conn) {
  if (conn.peer.port != 0) return std::format("{}:{}", conn.peer.address, conn.peer.port);
  if (conn.translator) return "a custom actor in the node";
  return std::format("{} through the console or the HTTP API", conn.peer.address);
}

}  // namespace troupe::gateway
