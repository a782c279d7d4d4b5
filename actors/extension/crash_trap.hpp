#pragma once
/// Fatal signals and calls of exit() in the code of plug-ins. The trap finds the request type or plug-in that is to blame,
/// takes a backtrace, and restarts the node (quarantine.hpp).

#include <caf/fwd.hpp>
#include <functional>
#include <string>

namespace troupe::actors {

/// Installs the signal handlers at its first call. `base` is the address at which the plug-in is loaded.
void watch_for_crashes_of(const std::string& plugin, const void* base);

/// Extends the watch to a stack overflow and to exit() in custom actors. Call it before the actor system starts.
void trap_threads_of(caf::actor_system_config&);

/// Treats an attempt of a plug-in to end the process as its crash. Returns if the process may end.
void intercept_exit(const char* cause);

/// Runs `work`, which must not throw, on the calling thread's guarded stack for handlers.
void run_on_handler_stack(const std::function<void()>& work);

/// While it lives, the calling thread runs a handler, and a crash is blamed on `request_type`.
class blame_scope {
 public:
  explicit blame_scope(const std::string& request_type);
  ~blame_scope();
  blame_scope(const blame_scope&) = delete;
  blame_scope& operator=(const blame_scope&) = delete;
};

}  // namespace troupe::actors
