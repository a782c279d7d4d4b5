#pragma once
/// What the checks have in common that end a seed with one lasting fault. They run after the history was judged, because no client asks
/// for their writes.

#include <cstdint>
#include <functional>
#include <vector>

#include "simulator/ensemble.hpp"

namespace troupe::sim {

class last_phase {
 public:
  /// `step` lets the simulation take one step.
  last_phase(world& w, ensemble& nodes, std::function<void()> step)
      : world_(w), nodes_(nodes), step_(std::move(step)) {}

  /// Every member runs intact at the current feature level, and the others are a quorum without it.
  bool has_redundancy() const;

 protected:
  bool others_are_quorum(node_id leader) const;
  bool wait_for(const std::function<bool()>& condition, std::int64_t limit_ms);
  void pass(std::int64_t ms);
  bool wait_until_healthy();
  void ask_for_write();
  /// False if the leader has neither applied the write nor ended its leadership in that time.
  bool write(std::int64_t limit_ms);
  std::vector<node_id> running_members() const;
  void stop(node_id);  ///< until `start`
  void start(node_id);
  void let_status_settle();

  world& world_;
  ensemble& nodes_;
  std::function<void()> step_;
};

}  // namespace troupe::sim
