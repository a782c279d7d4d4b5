#pragma once
/// What `troupe migrate in` keeps for later commands, in files of KIND=VALUE lines that only root can read.

#include <optional>
#include <string>
#include <vector>

#include "tools/migration/plan/machine_facts.hpp"

namespace troupe::migration {

std::optional<migration_record> read_migration_record();
void write_migration_record(const migration_record&);
/// One line for each copy of a key store or JAAS file that differs from its original.
std::vector<std::string> changed_copies(const migration_record&);

/// Stores `seen` and the unit of a running server, for a run that finds the server stopped.
void write_server_record(const zookeeper_server&);
/// Fills `seen` and the unit, if there is a record of the server with this dataDir.
void read_server_record(zookeeper_server&);

}  // namespace troupe::migration
