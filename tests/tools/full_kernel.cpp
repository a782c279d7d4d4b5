/// For LD_PRELOAD: a kernel that has no room to watch one more descriptor while the file exists that NO_WATCHES names, and no memory
/// for one more connection while that of NO_MEMORY does. While that of NO_SHARED_MAPS exists, no file can be mapped as shared.

#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

namespace {

bool is_there(const char* variable) {
  const char* file = std::getenv(variable);
  return file != nullptr && ::access(file, F_OK) == 0;
}

int fail_with(int code) {
  errno = code;
  return -1;
}

}  // namespace

extern "C" int epoll_ctl(int epoll, int operation, int fd, epoll_event* event) noexcept {
  if (operation == EPOLL_CTL_ADD && is_there("NO_WATCHES")) return fail_with(ENOSPC);
  return static_cast<int>(::syscall(SYS_epoll_ctl, epoll, operation, fd, event));
}

extern "C" void* mmap(void* address, size_t size, int protection, int flags, int fd, off_t offset) noexcept {
  if (fd >= 0 && (flags & MAP_SHARED) != 0 && is_there("NO_SHARED_MAPS")) {
    errno = ENODEV;
    return MAP_FAILED;
  }
  return reinterpret_cast<void*>(::syscall(SYS_mmap, address, size, protection, flags, fd, offset));
}

extern "C" int accept4(int fd, sockaddr* from, socklen_t* size, int flags) {
  if (is_there("NO_MEMORY")) return fail_with(ENOMEM);
  return static_cast<int>(::syscall(SYS_accept4, fd, from, size, flags));
}
