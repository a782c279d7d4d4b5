#pragma once
/// The commit actor's last report about tenants and top clients. Any thread reads it.

#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>

#include "cluster/commit/tenants/tenant_report.hpp"

namespace troupe {

class tenant_stats {
 public:
  void set(commit::tenant_report report) {
    auto next = std::make_shared<const commit::tenant_report>(std::move(report));
    const std::lock_guard lock(mutex_);
    report_.swap(next);
  }
  /// Never null.
  std::shared_ptr<const commit::tenant_report> get() const {
    const std::lock_guard lock(mutex_);
    return report_;
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const commit::tenant_report> report_ = std::make_shared<const commit::tenant_report>();
};

}  // namespace troupe
