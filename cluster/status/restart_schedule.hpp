#pragma once
/// Decides when a running node runs its restart check, and keeps the last result. One check runs at a time.

#include <cstdint>
#include <map>

#include "cluster/status/restart_report.hpp"

namespace troupe::status {

class restart_schedule {
 public:
  /// A failed check is repeated, because its repair may be an edit without a reload, or may happen on another node.
  static constexpr std::int64_t retry_after_ms = 3'000;

  /// Both are totals since the node's start: of reloads and changes of TLS files, and of the requests of commands.
  void on_counts(std::uint64_t changes, std::uint64_t requests);
  void on_peer_report(node_id, const restart_report&);
  /// True: the caller must start a check now, and pass its result to `on_result`.
  bool begins_check(std::int64_t uptime_ms);
  void on_result(restart_result, std::int64_t uptime_ms);

  const restart_report& report() const { return report_; }

 private:
  restart_report report_;
  std::uint64_t changes_ = 0;
  std::map<node_id, std::uint64_t> peer_requests_;
  bool is_wanted_ = false;
  bool is_running_ = false;
  std::int64_t began_ms_ = 0;
  std::int64_t ended_ms_ = 0;
};

}  // namespace troupe::status
