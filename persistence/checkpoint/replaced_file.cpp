#include "persistence/checkpoint/replaced_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <utility>

#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

/// The kernel grants a write lease only in that case. A broken lease sends SIGURG, which is ignored, instead of the fatal SIGIO.
bool is_only_descriptor(const unique_fd& descriptor) {
  return ::fcntl(descriptor.get(), F_SETSIG, SIGURG) == 0 && ::fcntl(descriptor.get(), F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(descriptor.get(), F_SETLEASE, F_UNLCK) == 0;
}

}  // namespace

replaced_file::replaced_file(std::filesystem::path name)
    : name_(std::move(name)), file_(::open(name_.c_str(), O_RDWR | O_CLOEXEC)) {}

void replaced_file::free_in_steps(const std::function<void()>& after_step) {
  constexpr off_t step_bytes = off_t{4} << 20;
  struct stat status {};
  if (!file_ || ::fstat(file_.get(), &status) != 0 || status.st_nlink != 0 || !is_only_descriptor(file_)) return;
  // If a truncation fails, closing the file frees the rest.
  for (auto size = status.st_size - step_bytes; size > 0 && ::ftruncate(file_.get(), size) == 0; size -= step_bytes) {
    sync_data(file_, name_);  // A journaling file system frees the blocks when it commits.
    after_step();
  }
}

}  // namespace troupe::persistence
