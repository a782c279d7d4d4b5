#pragma once
/// Asks one node for its status, by `diag`, by HTTP or from its process.

#include "cluster/status/survey_merge.hpp"
#include "tools/operations/status/status_survey.hpp"

namespace troupe::operations {

/// The answer has the id of the node that has given it, which may not be the one that was asked for.
status::node_answer ask_node(node_access&, const named_node&, bool wants_restart_checks = false);

}  // namespace troupe::operations
