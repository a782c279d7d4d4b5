#pragma once
/// The part of `preflight` that also works while another server has the node's ports.

#include <string>
#include <vector>

#include "actors/config/configuration.hpp"

namespace troupe {

/// The key stores, credentials and audit file that this process cannot use, one line each.
std::vector<std::string> unusable_files(const node_config&);

/// Why the peers will refuse this node's certificate; empty if they will not. ZooKeeper also accepts a certificate for the name that
/// reverse DNS gives to a server's address, and a node does not. The key stores must be usable.
std::string peer_certificate_mismatch(const node_config&);

}  // namespace troupe
