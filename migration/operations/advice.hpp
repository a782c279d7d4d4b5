#pragma once
/// What a survey of ZooKeeper means for a live migration. Pure.

#include <string>
#include <vector>

#include "migration/operations/survey.hpp"

namespace troupe::migration {

struct advice {
  std::vector<std::string> facts;
  std::vector<std::string> settings;   ///< what the Troupe nodes or the operator need
  std::vector<std::string> warnings;   ///< what may break clients
  std::vector<std::string> obstacles;  ///< none: the mirror can start
};

/// From the configuration of a Troupe node.
struct node_settings {
  client_limits limits;
  std::uint64_t memory_bytes = 0;  ///< 0: unknown
  std::uint64_t max_request_bytes = 0;
  bool demands_login = false;
  bool deletes_unused_containers = false;
};

advice advise(const ensemble_survey&, const std::optional<node_settings>& = {});

}  // namespace troupe::migration
