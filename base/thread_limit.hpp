#pragma once
/// A limit of processes also counts threads, and the C++ library reports it only as "Resource temporarily unavailable".

#include <cstddef>
#include <exception>
#include <string_view>

namespace troupe {

inline constexpr std::string_view thread_limit_message =
    "cannot start a thread: raise the limit of processes, which counts threads too (`ulimit -u`, TasksMax of systemd, "
    "or the container's pids limit), or the limit of address space (`ulimit -v`)";

/// What to report for the exception.
std::string_view failure_text(const std::exception&);

/// Whether so many more threads can run at once.
bool can_start_threads(std::size_t count);

}  // namespace troupe
