#pragma once
/// The last phase of a seed in which the operator clones, renumbers, forks or rolls back the whole ensemble, with whatever members
/// and files the seed has left.

#include <string>

#include "simulator/checks/last_phase.hpp"

namespace troupe::sim {

class clone_check : last_phase {
 public:
  using last_phase::last_phase;

  void run();

 private:
  using machines = std::vector<ensemble::machine>;

  void clone_and_go_back();
  void renumber();
  void check_hosts();
  void start_fork(const ensemble::machine&);
  void roll_back();
  void boot_without_disk();
  // ---- fence_check.cpp
  void recover_one_member();
  void require_no_fence(const std::vector<node_id>& old_site);
  void require_fence(node_id recovered, const std::vector<node_id>& old_site);

  machines stop_all();
  /// Starts the members, and waits until all of them have a new write.
  void require_service(const std::string& after);

  random_stream chance_ = world_.chance_of("clones");
  std::vector<node_id> members_;
};

}  // namespace troupe::sim
