#pragma once
/// The backup worker of an ensemble that was replaced, and that nobody has stopped. That ensemble is idle, so its files stand in for it.

#include "simulator/backup_process.hpp"

namespace troupe::sim {

class second_ensemble {
 public:
  struct data {
    node_id id = 0;
    std::shared_ptr<const disk::image> files;
    zxid_t committed = 0;
    backup::archive_state known{};
  };

  second_ensemble(world&, memory_repository&, random_stream&, const backup::worker_settings&, data);

  /// Runs the tasks that are due. False: the operator has stopped this ensemble.
  bool work();

 private:
  world& world_;
  memory_repository& repository_;
  data data_;
  disk disk_;
  backup_process process_;
  std::int64_t stops_ms_;
};

}  // namespace troupe::sim
