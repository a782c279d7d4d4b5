#pragma once
/// The options that name a running ensemble, for the subcommands that act there as a superuser.

#include <filesystem>

#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/node_source.hpp"

namespace troupe::tools {

struct ensemble_place {
  std::filesystem::path directory;  ///< of `troupe up`
  node_source node;                 ///< of the ensemble
  server_options server;
};

void add_place(CLI::App&, ensemble_place&);

/// With the operator's token, if the configuration has a peer-secret. Throws usage_error.
client_options connection_to(const ensemble_place&);

}  // namespace troupe::tools
