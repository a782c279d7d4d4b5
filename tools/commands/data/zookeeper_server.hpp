#pragma once
/// How the ZooKeeper server of this machine runs, beyond what its zoo.cfg says.
///
/// Only the running process shows that for certain, but the server is stopped before its migration. So the dry run stores what it
/// has seen. Without a dry run, the flags come from the unit and the start scripts.

#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "actors/config/zookeeper_unit.hpp"

namespace troupe::tools {

struct zookeeper_server {
  std::filesystem::path zoo_cfg;                   ///< empty: unknown
  std::vector<std::filesystem::path> directories;  ///< dataDir, and then dataLogDir if there is one
  std::string unit{};
  jvm_flags flags{};
  std::set<std::uint16_t> ports{};  ///< at which it listens; empty: it was not seen running
  bool is_running = false;

  /// Fills all fields after `directories`.
  void inspect();
  /// Stores the flags and ports of a running server, for a later `inspect`.
  void remember() const;

  /// NAME=VALUE of its system properties, followed by those of the environment and by `given`, which override them.
  /// Throws usage_error if a property that matters has no known value.
  std::vector<std::string> definitions_with(const std::vector<std::string>& given) const;
};

}  // namespace troupe::tools
