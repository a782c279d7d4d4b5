#pragma once
/// A last phase for some seeds: in an ensemble that is otherwise healthy, the leader's disk stalls and then stays slow or nearly
/// full. Writes must go on all the time, and leadership must move to another node and stay there.

#include "simulator/checks/last_phase.hpp"

namespace troupe::sim {

class bad_disk_check : last_phase {
 public:
  using last_phase::last_phase;
  void run();

 private:
  void check_stall(node& leader);
  void check_transfer(node& leader);
};

}  // namespace troupe::sim
