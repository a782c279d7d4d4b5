#pragma once
/// The status of the whole ensemble, published by the status actor for other threads that show it.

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

 private:
  mutable std::mutex mutex_;
  snapshot now_;
};

}  // namespace troupe
