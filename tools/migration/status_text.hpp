#pragma once
/// The output of `troupe migrate status`.

#include <string>

#include "tools/migration/mirror_nodes.hpp"

namespace troupe::migration {

/// Why the operator cannot cut over now, or what is wrong after the cut-over. Empty: all is well.
std::string problem_of(const ensemble_view&);

/// A table of the nodes, their problems, and where the sessions are.
std::string describe_nodes(const ensemble_view&);

/// Asks each of ZooKeeper's servers for its clients.
std::string describe_zookeeper(const zkclient::client_options&);

}  // namespace troupe::migration
