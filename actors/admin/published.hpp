#pragma once
/// The last value that an actor has published, for statistics that are more than a number. Any thread reads it.

#include <memory>
#include <mutex>
#include <utility>

namespace troupe {

template <class Value>
class published {
 public:
  void set(Value value) {
    auto next = std::make_shared<const Value>(std::move(value));
    const std::lock_guard lock(mutex_);
    value_.swap(next);
  }
  /// Never null.
  std::shared_ptr<const Value> get() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Value> value_ = std::make_shared<const Value>();
};

}  // namespace troupe
