#pragma once
/// Numbers that one actor writes and any thread reads. Nothing is ever decided by them.

#include <atomic>
#include <cstdint>

namespace troupe {

template <class T>
struct relaxed : std::atomic<T> {
  relaxed(T v = T{}) : std::atomic<T>(v) {}
  T operator=(T v) {
    this->store(v, std::memory_order_relaxed);
    return v;
  }
  operator T() const { return this->load(std::memory_order_relaxed); }
  T operator+=(T n) { return this->fetch_add(n, std::memory_order_relaxed) + n; }
  T operator-=(T n) { return this->fetch_sub(n, std::memory_order_relaxed) - n; }
  T operator++() { return *this += 1; }
  T operator--() { return *this -= 1; }
  /// For a value that only one thread writes.
  void raise(T v) {
    if (v > *this) *this = v;
  }
};

/// Sizes in bytes; -1 before the first one. For values that only one thread writes.
struct size_range {
  relaxed<std::int64_t> last{-1}, min{-1}, max{-1};
  void add(std::int64_t size) {
    last = size;
    max.raise(size);
    if (min < 0 || size < min) min = size;
  }
  /// Of another thread. Nobody knows whose `last` was the last.
  void add_all(const size_range& other) {
    if (other.last < 0) return;
    last = other.last.load();
    max.raise(other.max);
    if (min < 0 || other.min < min) min = other.min.load();
  }
  void reset() {
    last = -1;
    min = -1;
    max = -1;
  }
};

}  // namespace troupe
