#pragma once
/// The memory that the kernel charges to this process and cannot take back.

#include <cstdint>
#include <string>

namespace troupe {

/// Resident anonymous memory, without pages of mapped files. It costs one system call. 0 if it is not known, and under a
/// sanitizer, whose own memory would be most of it.
std::uint64_t resident_memory_bytes();
/// The same for the process with this directory, such as "/proc/1", and under a sanitizer too.
std::uint64_t resident_memory_bytes_of(const std::string& process);

/// Returns the free pages that the allocator keeps for reuse to the kernel.
void release_free_memory();

}  // namespace troupe
