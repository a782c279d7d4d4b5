#pragma once
/// The backup process. The node's backup keeper starts it as `troupe backup serve`, and restarts it if it exits, so the
/// node never waits for a repository, command or disk that hangs. backup_keeper.hpp describes the lines they exchange.

#include <cstdint>
#include <filesystem>
#include <string>

#include "actors/config/backup_config.hpp"

namespace troupe::backup_service {

struct options {
  backup_config config;
  std::filesystem::path data;       ///< the node's data directory
  std::string server;               ///< the node's client port
  std::string name;                 ///< "node 1"
  std::uint64_t reserve_bytes = 0;  ///< must stay free on the node's disk
};

/// Exits the process when standard input ends.
[[noreturn]] void run(const options&);

}  // namespace troupe::backup_service
