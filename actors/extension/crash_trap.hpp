#pragma once
/// Fatal signals and calls of exit() in the code of plug-ins.
///
/// A handler that crashes does so on every node that runs the call, so ending the process would let one client take the quorum.
/// Instead, the handler's thread stops for good where it is. Nothing is unwound, and the type's object is never used again.
/// If the node's memory is evidently corrupt, or if another thread crashes in a plug-in, the node restarts (quarantine.hpp).

#include <atomic>
#include <caf/fwd.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

namespace troupe::actors {

/// Installs the signal handlers at its first call. `base` is the address at which the plug-in is loaded.
void watch_for_crashes_of(const std::string& plugin, const void* base);

/// Extends the watch to a stack overflow and to exit() in custom actors. Call it before the actor system starts.
void trap_threads_of(caf::actor_system_config&);

/// Treats an attempt of a plug-in to end the process as its crash. Returns if the process may end.
void intercept_exit(const char* cause);

/// While it exists, a crash of the constructing thread stops only that thread. So does a call of exit().
class crash_trap {
 public:
  /// `cause` receives a description of the crash. It outlives the trap.
  crash_trap(const std::string& request_type, std::atomic<const char*>& cause);
  ~crash_trap();
  crash_trap(const crash_trap&) = delete;
  crash_trap& operator=(const crash_trap&) = delete;

  /// Runs a handler, which must not throw, on a guarded stack.
  void run(const std::function<void()>& handler) const;

  /// While it exists, the thread changes the node's own state, which a crash would leave half changed.
  struct in_node {
    in_node();
    ~in_node();
  };

  /// Of the constructing thread.
  static std::size_t free_stack_bytes();
};

}  // namespace troupe::actors
