#pragma once
/// `troupe backup serve`: the process in which a node does what its key `backup` says. The node starts it, and starts it again
/// when it ends (actors/backup/backup_keeper.hpp, which has the lines that they say to each other). So no target, command or
/// disk that hangs is ever waited for by the node.

#include <CLI/CLI.hpp>
#include <filesystem>
#include <string>

#include "tools/commands/backup_place.hpp"

namespace troupe::tools {

struct service_options {
  backup_place place;
  std::filesystem::path data;       ///< of the node
  std::string server;               ///< its client port
  std::string name;                 ///< "node 1"
  std::uint64_t reserve_bytes = 0;  ///< that stay free on its disk
};

/// Stands in no help: people write the key.
CLI::App* add_service(CLI::App&, service_options&);
/// Until standard input ends.
int backup_service(const service_options&);

}  // namespace troupe::tools
