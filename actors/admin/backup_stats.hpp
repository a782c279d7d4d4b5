#pragma once
/// The state of the ensemble's backups, published by the backup actor for other threads that show it.

#include <atomic>
#include <cstdint>
#include <mutex>
#include <utility>

#include "base/relaxed.hpp"
#include "cluster/backup/status.hpp"

namespace troupe {

class backup_stats {
 public:
  relaxed<bool> wanted;                       ///< by the configuration
  std::atomic<std::int64_t> exit_wait_ms{0};  ///< how long the backup actor has waited for its processes when it exited

  void set(backup::status now) {
    const std::lock_guard lock(mutex_);
    now_ = std::move(now);
  }
  backup::status get() const {
    const std::lock_guard lock(mutex_);
    return now_;
  }

 private:
  mutable std::mutex mutex_;
  backup::status now_;
};

}  // namespace troupe
