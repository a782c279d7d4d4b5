#pragma once
/// The output of `troupe migrate status`.

#include <string>

#include "actors/operations/migration/mirror_nodes.hpp"
#include "actors/operations/migration/survey.hpp"

namespace troupe::migration {

/// A table of the nodes, their problems, and where the sessions are.
std::string describe_nodes(const ensemble_view&);

/// Asks each of ZooKeeper's servers for its clients.
std::string describe_zookeeper(zookeeper_ports&);

}  // namespace troupe::migration
