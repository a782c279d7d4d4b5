#pragma once
/// Fills reports from the state machines. Each function runs in the actor that owns the machine.

#include <cstdint>
#include <utility>
#include <vector>

#include "actors/admin/core_stats.hpp"
#include "actors/admin/reports.hpp"
#include "cluster/commit/namespace_traffic.hpp"
#include "cluster/session/session_tracker.hpp"
#include "cluster/tree/database.hpp"
#include "cluster/watch/watch_notifier.hpp"

namespace troupe::admin {

/// `now_ms` is the tracker's monotonic time, and `wall_ms` the wall clock at the same moment.
sessions_report report_sessions(const session::session_tracker&, std::int64_t now_ms, std::int64_t wall_ms);

/// Lists the ephemerals over several steps. Each session is listed as it was at one moment.
class ephemerals_collector {
 public:
  explicit ephemerals_collector(const tree::database&);
  /// Does about so much work. True when the report is complete.
  bool collect(const tree::database&, std::uint64_t work, ephemerals_report&);

 private:
  std::vector<session_id> sessions_left_;
};

/// Answers the query `watches` over several steps. Each connection is listed as it was at one moment.
class watches_collector {
 public:
  explicit watches_collector(std::vector<std::pair<conn_id, session_id>> connections)
      : connections_left_(std::move(connections)) {}
  /// Does about so much work. True when the list is complete.
  bool collect(const watch::watch_notifier&, std::uint64_t work, std::vector<data_watch>&);

 private:
  std::vector<std::pair<conn_id, session_id>> connections_left_;
  bool has_reserved_ = false;
};

/// Answers the queries watch_summary and watchers. `sessions` are those of this node's connections.
void report_watches(report&, const watch::watch_notifier&, const std::vector<std::pair<conn_id, session_id>>& sessions);

void publish_traffic(commit_stats&, const commit::traffic_report&);
void publish_fired_watches(notifier_stats&, const watch::watch_notifier&);

}  // namespace troupe::admin
