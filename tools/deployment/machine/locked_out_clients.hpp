#pragma once
/// Finds the connected clients that new files can lock out, because they drop a CA, or close or restrict a port.
/// A revocation and a removed login are meant to lock somebody out, so they do not count.

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string>

#include "tools/deployment/machine/apply_plan.hpp"

namespace troupe::tools::deployment {

/// The client ports that are closed or demand more with the next settings, each with the key that causes that.
std::map<std::uint16_t, std::string> narrowed_ports(const node_settings&);

/// The numbers of connections, by the client's identity or address.
std::map<std::string, std::uint64_t> locked_out_clients(pid_t node, const machine_state&, const file_set& wanted);

}  // namespace troupe::tools::deployment
