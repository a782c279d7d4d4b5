#pragma once
/// Fills reports from the state machines. Each function runs in the actor that owns the machine.

#include <cstdint>
#include <utility>
#include <vector>

#include "actors/admin/reports.hpp"
#include "cluster/session/session_tracker.hpp"
#include "cluster/tree/database.hpp"
#include "cluster/watch/watch_notifier.hpp"

namespace troupe::admin {

/// `now_ms` is the tracker's monotonic time, and `wall_ms` the wall clock at the same moment.
sessions_report report_sessions(const session::session_tracker&, std::int64_t now_ms, std::int64_t wall_ms);

ephemerals_report report_ephemerals(const tree::database&);

/// Answers the queries watch_summary, watches and watchers. `sessions` are those of this node's connections.
void report_watches(report&, const watch::watch_notifier&, const std::vector<std::pair<conn_id, session_id>>& sessions);

}  // namespace troupe::admin
