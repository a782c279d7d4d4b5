#pragma once
/// ZooKeeper's own configuration file, zoo.cfg, as the configuration of a node: for those who come from there. The node keeps its data
/// in the folder `troupe` of their dataDir, apart from ZooKeeper's.

#include <filesystem>
#include <string>
#include <vector>

#include "actors/config/configuration.hpp"

namespace troupe {

struct zoo_cfg_result {
  configuration_result loaded;
  std::vector<std::string> remarks;  ///< one line each: what was not taken over, and why
};

/// Reads the file, the dynamic file that it names, and `myid` in its dataDir. Refuses what the node could not honour and its author
/// relies on, such as TLS. `settings`: KEY=VALUE as load_configuration takes them.
zoo_cfg_result load_zoo_cfg(const std::filesystem::path& file, node_actor_config& caf,
                            const std::vector<std::string>& settings = {});

}  // namespace troupe
