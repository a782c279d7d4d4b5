#pragma once
/// Predicts from a node's own files whether its peers or clients will refuse its certificate. The peers may have other files, so their
/// answers count more. The key stores must be usable.

#include <string>
#include <vector>

#include "server/config/configuration.hpp"

namespace troupe::actors {

/// Why the peers will refuse the names in this node's certificate; empty if they will not. ZooKeeper also accepts a certificate for the
/// name that reverse DNS gives to a server's address, and a node does not.
std::string peer_certificate_mismatch(const node_config&);

/// That mismatch, and the failure of a TLS handshake between two nodes that both have this node's files. One line each.
std::vector<std::string> predicted_refusals(const node_config&);

/// Why clients will refuse this node's certificate; empty if its key usage allows a server.
std::string predicted_refusal_by_clients(const node_config&);

}  // namespace troupe::actors
