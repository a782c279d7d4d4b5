#pragma once
/// The supervisor: owns the life of the node's other actors.
///
/// It exits last, but for the keeper of in-node actors, whose factories may never return. An actor that ends on its own
///         is an error of ours: the node stops loudly rather than limps.

#include <functional>
#include <optional>

#include "actors/admin/recent_events.hpp"
#include "actors/common/data_files.hpp"
#include "actors/common/environment.hpp"
#include "actors/common/isolated_actor.hpp"
#include "cluster/members/unfinished_change.hpp"

namespace troupe::actors {

struct supervisor_recipients {
  supervisor_inbox supervisor;  ///< null: nobody supervises the supervisor
  broadcast_inbox broadcast;
  std::vector<caf::actor> supervised;
  caf::actor node_actors;  ///< supervised too, but the node does not wait for its end
  std::vector<gateway_inbox> actor_gateways{};
};

class supervisor : public isolated_actor<supervisor_inbox, supervisor_recipients> {
 public:
  /// `ended(exit code)` is called once, when all others have ended; the keeper of in-node actors may still be there.
  supervisor(caf::actor_config&, caf::execution_unit* host, node_id self, bool decides_alone, const environment&,
             supervisor_files&, event_log, std::function<void(int)> ended);
  caf::behavior make_behavior() override;

 private:
  void on_status(const status::ensemble_status&);
  void send_clients_away();
  void stop_custom_actors();
  void leave_after_change();
  void leave();
  void stop(int code);

  const node_id self_;
  const environment& env_;
  supervisor_files& files_;
  event_log events_;
  bool decides_alone_;  ///< by the present membership: then no other node can repair our data
  std::function<void(int)> ended_;
  std::size_t alive_ = 0;
  std::size_t gateways_with_clients_ = 0;  ///< above 0 while a stop waits for the clients of the actor port
  int code_ = 0;
  bool stopping_ = false;
  bool leads_ = false;
  bool was_told_to_stop_ = false;
  bool discards_stores_ = false;  ///< once all actors have ended
  bool leaving_ = false;          ///< it stops as soon as it does not lead any more
  members::unfinished_change change_;
  std::optional<std::int64_t> leave_by_ms_;  ///< set once a stop has waited for that change
};

}  // namespace troupe::actors
