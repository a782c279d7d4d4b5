#pragma once
/// Keeps all clients out while the files of this node lack the ensemble's last withdrawal of access (cluster/doors/withdrawal.hpp).
/// It also asks the leader to store the last withdrawal of these files, whenever the tree has only an older one.

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/commit/clients/connection_table.hpp"
#include "cluster/commit/pipeline/node_clock.hpp"
#include "cluster/commit/pipeline/service_state.hpp"
#include "cluster/commit/pipeline/write_submitter.hpp"
#include "cluster/doors/withdrawal.hpp"

namespace troupe::commit {

class withdrawal_guard {
 public:
  withdrawal_guard(doors::deployed_history, const service_state&, const node_clock&, const replica&, connection_table&,
                   write_submitter&);

  const doors::withdrawal_state& state() const { return state_; }

  /// The node has applied all that a reload has read.
  void on_history(doors::deployed_history, effects&);
  /// Call it after transactions were applied, and after the tree was replaced.
  void on_tree_changed(effects&);
  /// Call it at each tick, and after a change of role.
  void submit_if_due(effects&);

 private:
  std::string_view stored_in_tree() const;
  void judge(effects&);

  const service_state& service_;
  const node_clock& clock_;
  const replica& replica_;
  connection_table& connections_;
  write_submitter& writes_;
  doors::deployed_history history_;
  std::string stored_;  ///< the data of the znode, from which the next two follow
  doors::withdrawal_state state_;
  std::optional<std::string> next_stored_;
  std::int64_t next_submit_ms_ = 0;  ///< uptime
};

}  // namespace troupe::commit
