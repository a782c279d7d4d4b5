#pragma once
/// The plans that `troupe restore` and `troupe recover` print, and their question.

#include "persistence/backup/operations/replacement.hpp"

namespace troupe::tools {

/// Where the restore ends, and why if that is earlier than requested.
void print_restore_point(const backup::restore_point&);
void print_restore_shortfall(const backup::restore_point&);

void print_surveyed_nodes(const backup::ensemble_survey&);
void print_restore_plan(const backup::replacement_input&, const backup::announced_replacement&);
void print_recovery_plan(const backup::replacement_input&, const backup::announced_replacement&);

/// "40 s old", for the time of a transaction.
std::string age_text(std::int64_t time_ms);
void print_lease_wait(const backup::lease_term&);

/// Asks on standard input, unless `yes`. Throws std::runtime_error if the operator declines.
void require_yes(const char* question, bool yes);

}  // namespace troupe::tools
