#pragma once
/// The status of the whole ensemble, published by the status actor for other threads that show it.

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>

namespace troupe {

namespace status {
struct ensemble_status;  // cluster/status/ensemble_status.hpp
}

class status_board {
 public:
  using snapshot = std::shared_ptr<const status::ensemble_status>;

  void set(snapshot now) {
    const std::lock_guard lock(mutex_);
    now_ = std::move(now);
  }
  /// Null until the status actor has run once.
  snapshot get() const {
    const std::lock_guard lock(mutex_);
    return now_;
  }

  /// Counts the requests of commands for fresh restart checks, which arrive at the ports.
  void request_restart_check() const { ++check_requests_; }
  std::uint64_t restart_check_requests() const { return check_requests_; }

 private:
  mutable std::atomic<std::uint64_t> check_requests_ = 0;
  mutable std::mutex mutex_;
  snapshot now_;
};

}  // namespace troupe
