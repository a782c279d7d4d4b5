#pragma once
/// Compares what the status actor of every node publishes with the truth, while faults happen. gray_failure_check acts on it.

#include <cstdint>

#include "simulator/ensemble.hpp"

namespace troupe::sim {

class status_check {
 public:
  status_check(world& w, ensemble& nodes) : world_(w), nodes_(nodes) {}

  /// After each step.
  void poll();
  /// For an ensemble that has converged.
  bool names_the_leader(std::string* why) const;

 private:
  void judge(const node&, const status::ensemble_status&);

  world& world_;
  ensemble& nodes_;
  std::int64_t due_ms_ = 0;
  std::int64_t undecided_ms_ = 0;  ///< when a node last served or was paused
  std::uint64_t role_changes_ = 0;
};

}  // namespace troupe::sim
