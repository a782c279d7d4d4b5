#include "tools/common/held_lock.hpp"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <system_error>

namespace troupe::tools {

held_lock::held_lock(const std::filesystem::path& file, int open_flags)
    : file_(::open(file.c_str(), open_flags | O_CLOEXEC, 0644)) {
  while (!file_ || ::flock(file_.get(), LOCK_EX) != 0) {
    if (const int error = errno; !file_ || error != EINTR)
      throw std::system_error(error, std::generic_category(), "cannot lock " + file.string());
  }
}

directory_lock::directory_lock(const std::filesystem::path& directory)
    : held_lock(directory / "lock", O_RDWR | O_CREAT) {}

}  // namespace troupe::tools
