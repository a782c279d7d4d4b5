#pragma once
/// One request at a node's actor port (schema/client.capnp), in a session of its own.
///
/// The library's clients cannot log in with Kerberos, and would retry an unreachable node until their deadline.

#include "tools/shell/session.hpp"

namespace troupe::tools::cli {

/// Logs in at the first of `options.servers` that serves, and sends the request once. Throws unknown_outcome if the connection
/// breaks after that, and otherwise connection_lost, interrupted, or std::runtime_error for a refused login.
client::reply request_at_actor_port(const client_options& options, zk::op, std::string_view body);

}  // namespace troupe::tools::cli
