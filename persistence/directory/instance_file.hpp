#pragma once
/// The instance id of a data directory (cluster/members/instances.hpp).
///
///   DIR/log/instance   the id and its CRC32C, in hexadecimal. It lies beside the transaction log, so that data which is set aside takes it along.
///
/// It is renamed into place, so a crash leaves it complete or missing. A directory whose id is missing or corrupt gets a new one,
/// and joins its ensemble as a replacement.

#include <filesystem>
#include <string>

#include "cluster/members/instances.hpp"
#include "persistence/store/medium.hpp"

namespace troupe::persistence {

struct established_instance {
  zab::instance_id id = 0;
  std::string warning{};
};

/// 0 if the file is missing or corrupt.
zab::instance_id read_instance(const std::filesystem::path& directory, medium&);
/// A copy gets a new id, which the node stores only when it enters an epoch. Until then the operator can declare the copy to be the
/// original (older_copies.hpp).
established_instance establish_instance(const std::filesystem::path& directory, bool copied, bool has_data,
                                        medium& = system_medium());
void write_instance(const std::filesystem::path& directory, zab::instance_id, medium& = system_medium());

}  // namespace troupe::persistence
