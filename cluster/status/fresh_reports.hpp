#pragma once
/// Tells the reports that were sent after a question from those that were sent before it.

#include "cluster/status/ensemble_status.hpp"

namespace troupe::status {

/// Marks every report as stale that may have been sent before `earlier` was fetched. It compares no clocks of two machines.
ensemble_view with_fresh_reports(ensemble_view, const ensemble_view& earlier);

/// The node reports the result of a restart check that began after `earlier` was fetched.
bool has_fresh_restart_check(const ensemble_view&, const ensemble_view& earlier, node_id);

/// Reports are sent at different times, so under load their zxids cannot be compared. This replaces them by what the leader knew of all
/// serving nodes at one moment.
void align_figures(ensemble_view&);

}  // namespace troupe::status
