#pragma once
/// `troupe migrate back`: what it prints and asks. The steps are in actors/operations/migration/way_back.hpp.

#include <filesystem>
#include <string>

#include "actors/operations/migration/way_back.hpp"

namespace troupe::tools {

struct way_back_options {
  std::string servers;  ///< ZooKeeper's client ports; empty: those of the hold
  std::filesystem::path into;
  bool cancels = false;
  bool is_dry_run = false;
  bool yes = false;
  bool no_wait = false;
  int timeout_s = 60;
};

void migrate_back(migration::way_back_environment&, const way_back_options&);

}  // namespace troupe::tools
