#pragma once
/// The status actor: owns this node's view of the whole ensemble, in one status::tracker (cluster/status/README.md).
///
/// It exits with the node.
/// It publishes the view and the findings in node_stats::status for display, sends them to its listeners, and logs the findings that last.
/// On the leader, it passes the members of the configuration files on to the commit actor, and the newcomers that are too open.

#include <map>
#include <optional>

#include "actors/admin/node_stats.hpp"
#include "actors/admin/recent_events.hpp"
#include "actors/common/environment.hpp"
#include "actors/common/isolated_actor.hpp"
#include "actors/status/restart_checker.hpp"
#include "base/net/io/rate_limit.hpp"
#include "cluster/status/own_report.hpp"
#include "cluster/status/refusal_meter.hpp"
#include "cluster/status/restart_schedule.hpp"
#include "cluster/status/standby_lag.hpp"
#include "cluster/status/tracker.hpp"

namespace troupe::actors {

struct status_settings {
  node_id self = 0;
  std::string ensemble;
  level_t known_level = 0;
  level_t max_level = 0;  ///< of the key max-feature-level; 0: it is not set
  node_id fenced_by = 0;
  endpoint http_address;
  bool http_tls = false;
  status::secret_use peer_secret = status::secret_use::unknown;
  std::string repository_directory;  ///< empty unless the backups go to a directory
  doors::demands demands{};          ///< at the start
};

struct status_recipients {
  supervisor_inbox supervisor;
  links_inbox links;
  commit_inbox commit;
  log_writer_inbox log_writer;
  std::vector<io::inbox<status::ensemble_status>> listeners{};
};

class status_actor : public isolated_actor<status_inbox, status_recipients> {
 public:
  /// Without a checker, the node reports no restart checks.
  status_actor(caf::actor_config&, caf::execution_unit* host, status_settings, const environment&, node_stats&,
               status::deployment, const msg::listed_members&, std::shared_ptr<restart_checker>);
  caf::behavior make_behavior() override;

 private:
  void on_replication_state(msg::replication_state&);
  void on_report(const msg::peer_frame&);
  void on_reload(const msg::listed_members&);
  void compare_file(status::local_state&);
  void pass_on_files(const status::ensemble_view&) const;
  void pass_on_newcomers(const status::ensemble_view&);
  void add_identity(status::node_report&) const;
  void add_statistics(status::node_report&);
  void add_restart_check(status::node_report&);
  void add_links(status::local_state&, const std::bitset<256>& connected);
  void publish();
  void log_notice(const status::tracker::notice&, std::int64_t wall_ms);

  const status_settings settings_;
  const environment& env_;
  node_stats& stats_;
  event_log events_;
  status::deployment deployed_;
  zab::membership listed_;
  members::edit_detector edits_;
  std::shared_ptr<restart_checker> checker_;
  msg::own_demands demands_{settings_.demands, settings_.demands};
  std::map<node_id, std::string> refused_newcomers_;  ///< as the commit actor has them
  status::restart_schedule restart_checks_;
  status::standby_lag standby_lag_;
  status::tracker tracker_;
  status::rate_meter rates_;
  status::refusal_meter refusals_;
  status::recent_count stalls_;
  status::recent_count clients_ahead_;
  std::map<node_id, status::link_meter> links_;
  std::optional<status::local_state> local_;
  io::rate_limit malformed_report_warnings_{60'000};
};

}  // namespace troupe::actors
