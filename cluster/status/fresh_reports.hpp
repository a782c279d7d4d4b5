#pragma once
/// Tells the reports that were sent after a question from those that were sent before it.

#include "cluster/status/ensemble_status.hpp"

namespace troupe::status {

/// Marks every report as stale that may have been sent before `earlier` was fetched. It compares no clocks of two machines.
ensemble_view with_fresh_reports(ensemble_view, const ensemble_view& earlier);

}  // namespace troupe::status
