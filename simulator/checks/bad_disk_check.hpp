#pragma once
/// A last phase for some seeds: in an ensemble that is otherwise healthy, the leader's disk stalls and then stays slow or nearly
/// full. Writes must go on all the time, and leadership must move to another node and stay there.

#include <cstdint>
#include <functional>

#include "simulator/ensemble.hpp"

namespace troupe::sim {

class bad_disk_check {
 public:
  /// `step` lets the simulation take one step.
  bad_disk_check(world& w, ensemble& nodes, std::function<void()> step)
      : world_(w), nodes_(nodes), step_(std::move(step)) {}

  /// After the history was judged, because no client asks for these writes.
  void run();

 private:
  bool suits_seed() const;
  bool others_are_quorum(node_id leader) const;
  bool wait_for(const std::function<bool()>& condition, std::int64_t limit_ms);
  bool write(std::int64_t limit_ms);
  void check_stall(node& leader);
  void check_transfer(node& leader);

  world& world_;
  ensemble& nodes_;
  std::function<void()> step_;
};

}  // namespace troupe::sim
