#pragma once
/// Writes a subtree into a running ensemble, for `troupe import` and `troupe undelete`.

#include "tools/commands/common/common_options.hpp"
#include "tools/commands/data/znode_line.hpp"
#include "tools/operations/data/subtree_writer.hpp"

namespace troupe::tools {

/// Each has its own session, because a session would expire while an operator reads the plan.
subtrees::write_plan plan_on(const client_options&, subtrees::write_request);
void execute_on(const client_options&, const subtrees::write_plan&);

void print_changes(const subtrees::write_plan&);
void print_totals(const subtrees::write_plan&, bool dry_run);

}  // namespace troupe::tools
