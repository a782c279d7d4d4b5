#pragma once
/// Which system properties of ZooKeeper the node takes over. Pure.
///
/// The running process outranks the record, and the record outranks the files. So a missing or changed file never makes the node
/// more open than the record.

#include <string>
#include <vector>

#include "tools/migration/plan/machine_facts.hpp"

namespace troupe::migration {

/// If the record is outdated, the result also demands the logins that the present files demand.
jvm_flags known_flags(const zookeeper_server&);

/// The NAME=VALUE of the known flags, followed by `overrides`. Throws `refused` if a property that matters has no known value.
std::vector<std::string> definitions_for_node(const zookeeper_server&, const std::vector<std::string>& overrides,
                                              std::vector<std::string>& warnings);

bool defines(const std::vector<std::string>& definitions, const std::string& name);

}  // namespace troupe::migration
