#pragma once
/// The backup worker of a second ensemble that has the same repository. That ensemble is idle, so its files stand in for it.

#include "simulator/backup_process.hpp"

namespace troupe::sim {

class second_ensemble {
 public:
  struct data {
    node_id id = 0;
    std::shared_ptr<const disk::image> files;
    zxid_t committed = 0;
    backup::archive_state known{};
    bool is_drill = false;  ///< it was restored without --drill; otherwise it was replaced, and nobody has stopped it
  };

  second_ensemble(world&, memory_repository&, random_stream&, const backup::worker_settings&, data);

  /// Runs the tasks that are due. False: the operator has stopped this ensemble.
  bool work();

 private:
  bool lease_keeps_drill_out();
  bool is_superseded();

  world& world_;
  memory_repository& repository_;
  data data_;
  disk disk_;
  backup_process process_;
  std::int64_t stops_ms_;
  std::optional<std::int64_t> first_lease_end_ms_;
};

}  // namespace troupe::sim
