#pragma once
/// Who belongs to the ensemble, for those on other threads who show it.

#include <mutex>

#include "cluster/members/membership.hpp"

namespace troupe {

class current_members {
 public:
  void set(zab::membership now) {
    const std::lock_guard lock(mutex_);
    now_ = std::move(now);
  }
  zab::membership get() const {
    const std::lock_guard lock(mutex_);
    return now_;
  }

 private:
  mutable std::mutex mutex_;
  zab::membership now_;
};

}  // namespace troupe
