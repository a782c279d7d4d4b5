#pragma once
/// Who belongs to the ensemble and what this node is in it, for those on other threads who show it.

#include <mutex>
#include <optional>

#include "cluster/members/membership.hpp"

namespace troupe {

class current_members {
 public:
  /// Where this node listens. A reconfiguration may move both ports.
  struct addresses {
    endpoint clients;
    std::optional<endpoint> peers;
  };

  void set(zab::membership now, node_id self) {
    const std::lock_guard lock(mutex_);
    now_ = std::move(now);
    self_ = self;
  }
  zab::membership get() const {
    const std::lock_guard lock(mutex_);
    return now_;
  }

  /// This node is the only member.
  bool is_standalone() const {
    const std::lock_guard lock(mutex_);
    return now_.members.size() == 1 && now_.find(self_) != nullptr;
  }
  bool is_observer() const {
    const std::lock_guard lock(mutex_);
    const auto* self = now_.find(self_);
    return self != nullptr && self->observer && !self->leaving;
  }

  void set_own_addresses(addresses now) {
    const std::lock_guard lock(mutex_);
    own_addresses_ = std::move(now);
  }
  addresses own_addresses() const {
    const std::lock_guard lock(mutex_);
    return own_addresses_;
  }

 private:
  mutable std::mutex mutex_;
  zab::membership now_;
  node_id self_ = 0;
  addresses own_addresses_;
};

}  // namespace troupe
