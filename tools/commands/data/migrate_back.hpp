#pragma once
/// `troupe migrate back`: what it prints and asks. The steps are in actors/operations/migration/way_back.hpp.

#include <filesystem>
#include <string>
#include <vector>

#include "actors/operations/migration/way_back.hpp"

namespace troupe::tools {

struct way_back_options {
  std::string servers;  ///< ZooKeeper's client ports; empty: those of the hold
  std::filesystem::path into;
  std::vector<std::string> stopped;  ///< --assume-stopped
  std::vector<std::filesystem::path> zookeeper_dirs;
  bool are_dirs_of_zoo_cfg = false;   ///< which may be an edited copy of ZooKeeper's
  std::size_t max_request_bytes = 0;  ///< of the node; 0: unknown
  bool lists_nodes = false;           ///< by --server, which may leave some out
  bool is_in_place = false;
  bool cancels = false;
  bool is_dry_run = false;
  bool yes = false;
  bool no_wait = false;
  int timeout_s = 60;
};

void migrate_back(migration::way_back_environment&, way_back_options);

}  // namespace troupe::tools
