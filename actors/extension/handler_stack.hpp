#pragma once
/// The stack on which a handler runs. A thread's own stack lies directly below its thread-local storage, which an overrun of a local
/// buffer would destroy. This one has inaccessible memory at both ends.

#include <cstddef>
#include <cstdint>
#include <functional>

namespace troupe::actors {

class handler_stack {
 public:
  handler_stack();
  ~handler_stack();
  handler_stack(const handler_stack&) = delete;
  handler_stack& operator=(const handler_stack&) = delete;

  /// `work` must not throw.
  void run(const std::function<void()>& work);
  /// Below the caller's frame.
  std::size_t free_bytes() const;
  /// Includes both inaccessible ends.
  bool contains(std::uintptr_t address) const;

 private:
  char* mapping_ = nullptr;  ///< null: handlers run on the thread's own stack
  std::uintptr_t bottom_ = 0;
};

}  // namespace troupe::actors
