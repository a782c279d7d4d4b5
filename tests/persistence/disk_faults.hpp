#pragma once
/// Disk faults on demand. The test program defines pwrite, write, fdatasync of its own, which the dynamic linker
/// prefers to libc's, also for LMDB: they count, fail when told to, and otherwise do the system call.

#include <atomic>
#include <cstdint>

namespace troupe::persistence {

/// Atomic, because a background flush writes beside the log's own thread.
struct disk_faults {
  std::atomic<std::uint64_t> syncs = 0;       ///< fdatasync calls since reset
  std::atomic<std::uint64_t> writes = 0;      ///< pwrite, write and writev calls since reset
  std::atomic<std::int64_t> fail_sync = -1;   ///< fail the n-th fdatasync or sync_file_range (0 = the next), once
  std::atomic<std::int64_t> fail_write = -1;  ///< fail the n-th write from now, once
};

disk_faults& faults();
void reset_faults();

}  // namespace troupe::persistence
