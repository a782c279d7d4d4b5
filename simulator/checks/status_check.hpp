#pragma once
/// Runs the status state machine (cluster/status/tracker.hpp) of every node, and compares its findings with the truth. The
/// reports go straight to the connected peers and use no random numbers, so they do not change the course of a seed.

#include <cstdint>
#include <map>

#include "cluster/status/tracker.hpp"
#include "simulator/ensemble.hpp"

namespace troupe::sim {

class status_check {
 public:
  status_check(world& w, ensemble& nodes) : world_(w), nodes_(nodes) {}

  /// After each step. Exchanges reports if they are due.
  void poll();
  /// Once the ensemble has converged.
  void judge();

 private:
  struct agent {
    std::uint64_t boot = 0;
    status::tracker tracker{"simulated"};
    status::ensemble_status last{};
  };
  void exchange();

  world& world_;
  ensemble& nodes_;
  std::map<node_id, agent> agents_;
  std::int64_t due_ms_ = 0;
};

}  // namespace troupe::sim
