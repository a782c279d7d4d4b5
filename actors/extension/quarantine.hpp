#pragma once
/// The answer to a fault of a plug-in that the process cannot survive: the node restarts in place, without the faulty part.
/// So a client that repeats a fatal call restarts each node at most once. The next ordinary start ends the quarantine.

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors {

/// Only a node that owns its process calls this, once. `program` and `words` start that node again.
void enable_quarantine(const std::string& program, const std::vector<std::string>& words, std::uint64_t memory_bytes);

/// A node that is stopping must not come back because a plug-in crashes on the way.
void disable_quarantine();

/// `name` is a request type as NAME@VERSION, or the file of a plug-in, which stands for its actors.
bool is_quarantined(std::string_view name);

/// Logs the fault and restarts the node. Returns if that is impossible or has not helped before. A signal handler may call it.
void report_and_quarantine(const char* cause, const char* kind, std::string_view name);

/// Watches a handler that takes long, and quarantines its type once it has taken half of the free memory.
void watch_memory_of_handler(pid_t thread, const std::string& request_type, std::function<bool()> is_running);

}  // namespace troupe::actors
