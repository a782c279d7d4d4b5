#pragma once
/// Checks what the clients of a seed or of a script have seen against the transactions that were committed.

#include "simulator/checks/observer.hpp"
#include "simulator/history/history.hpp"

namespace troupe::sim {

/// Adds the ensemble's settings and its committed transactions to what the clients have recorded.
void complete_history(world&, const observer&, history::history&);
/// Throws a violation for the first rule that is broken. `has_other_writers`: the history lacks the clients of some transactions.
void judge_history(world&, const history::history&, bool has_other_writers);

}  // namespace troupe::sim
