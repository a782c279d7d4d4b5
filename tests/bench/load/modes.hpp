/// Each mode runs, reports, and is back with the exit status.
#pragma once

#include "options.hpp"

namespace zkload {

int run_load(options o);
int run_fill(options o);
int run_sessions(options o);
int run_watches(options o);
int run_churn(options o);
int run_failover(options o);
int run_stale_reads(options o);
int run_wait_read(options o);
int run_directory(options o);
int run_workload(options o);
int run_ephemerals(options o);

}  // namespace zkload
