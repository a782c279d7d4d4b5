#pragma once
/// What a survey of ZooKeeper means for a live migration. Pure.

#include <string>
#include <vector>

#include "actors/operations/migration/survey.hpp"

namespace troupe::migration {

struct advice {
  std::vector<std::string> facts;
  std::vector<std::string> settings;   ///< what the Troupe nodes or the operator need
  std::vector<std::string> obstacles;  ///< none: the mirror can start
};

advice advise(const ensemble_survey&);

}  // namespace troupe::migration
