#pragma once
/// The stack on which a handler runs. A thread's own stack lies directly below its thread-local storage, which an overrun of a local
/// buffer would destroy, and the crash trap with it. This one has inaccessible memory at both ends.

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

 private:
  char* mapping_ = nullptr;  ///< null: handlers run on the thread's own stack
};

}  // namespace troupe::actors
