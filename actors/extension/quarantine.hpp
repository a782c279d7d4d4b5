#pragma once
/// The one answer to a crash of a plug-in: the node restarts in place, with the faulty part suspended.
///
/// A request type is suspended for 10 seconds, and four times as long for each earlier crash in the last hour. So valid calls work
/// again after one bad call, and a client that repeats it causes ever fewer restarts. An ordinary start forgets all crashes.

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors {

constexpr std::size_t max_backtrace_bytes = 8 << 10;

/// Only a node that owns its process calls this, once. `program` and `words` start that node again.
void enable_quarantine(const std::string& program, const std::vector<std::string>& words, std::uint64_t memory_bytes);

/// A node that is stopping must not come back because a plug-in crashes on the way.
void disable_quarantine();

/// The lines that describe the crash for which this process was started, if any. Call it before there are other threads.
std::string take_crash_report();

/// The clock keeps running through a restart in place.
struct crash_history {
  std::optional<std::chrono::steady_clock::time_point> last;
  std::chrono::steady_clock::time_point suspended_until;
};

/// `name` is a request type as NAME@VERSION, or the file of a plug-in, which stands for its actors. Empty: all of them.
crash_history recent_crashes(std::string_view name);

/// Restarts the node without blocking, because its other threads still serve. The new process logs the crash.
/// If a restart is impossible or `name` is suspended already, it logs the crash itself and returns. A signal handler may call it.
void report_and_quarantine(const char* cause, const char* kind, std::string_view name, std::string_view backtrace);

/// Watches a handler that takes long, and quarantines its type once it has taken half of the free memory.
void watch_memory_of_handler(pid_t thread, const std::string& request_type, std::function<bool()> is_running);

}  // namespace troupe::actors
