#pragma once
/// The status of an ensemble as text for people.

#include <cstdint>
#include <string>
#include <vector>

#include "tools/operations/status/status_survey.hpp"

namespace troupe::tools {

using operations::surveyed_ensemble;

/// The tables, the state of the backups, and the findings.
std::string status_text(const surveyed_ensemble&, const std::string& after_findings);

/// Each finding after an empty line.
std::string findings_text(const std::vector<status::finding>&, std::int64_t now_ms);

}  // namespace troupe::tools
