#pragma once
/// The status actor: owns this node's view of the whole ensemble, in one status::tracker (cluster/status/README.md).
///
/// Takes   replication_state (broadcast), which is also its clock; msg::peer_frames of the status channel (peer links);
///         listed_members (reloader)
/// Sends   msg::peer_send -> peer links
/// Dies    with the node.
/// It publishes the view and the findings in node_stats::status, and logs the findings that last.

#include <bitset>
#include <filesystem>
#include <optional>

#include "actors/io/pinned_actor.hpp"
#include "actors/node/context.hpp"
#include "actors/node/start_record.hpp"
#include "cluster/status/own_report.hpp"
#include "cluster/status/tracker.hpp"

namespace troupe::actors {

/// Broadcast -> status: twice a second, and when the role or a connection has changed.
struct replication_state {
  static constexpr std::int64_t period_ms = 500;

  status::node_report report;
  zab::membership members;
  std::bitset<256> connected;
};

/// Reloader -> status: `members` as the configuration file has it now.
struct listed_members {
  zab::membership members;
};

/// Finds out from the environment and the files how this process was started, and records a start in the foreground.
status::deployment detect_deployment(const node_config&, const start_flags&);

class status_actor : public io::pinned_actor {
 public:
  /// `listed`: the members of the configuration file.
  status_actor(caf::actor_config&, caf::execution_unit* host, context_ptr, status::deployment, zab::membership listed);
  caf::behavior make_behavior() override;
  const char* name() const override { return "status"; }

 private:
  void on_replication_state(replication_state&);
  void on_report(const msg::peer_frame&);
  void add_identity(status::node_report&) const;
  void add_statistics(status::node_report&);
  void publish();
  void log_notice(const status::tracker::notice&, std::int64_t wall_ms);

  context_ptr ctx_;
  status::deployment deployed_;
  zab::membership listed_;
  status::tracker tracker_;
  status::rate_meter rates_;
  std::optional<status::local_state> local_;
  std::int64_t warn_again_ms_ = 0;
};

}  // namespace troupe::actors
