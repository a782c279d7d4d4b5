#pragma once
/// Owner of a file descriptor.

#include <unistd.h>

#include <utility>

namespace troupe {

class unique_fd {
 public:
  unique_fd() = default;
  explicit unique_fd(int fd) : fd_(fd) {}
  unique_fd(unique_fd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  unique_fd& operator=(unique_fd&& other) noexcept {
    if (this != &other) reset(std::exchange(other.fd_, -1));
    return *this;
  }
  ~unique_fd() { reset(); }

  int get() const { return fd_; }
  int release() noexcept { return std::exchange(fd_, -1); }  ///< the caller closes it
  explicit operator bool() const { return fd_ >= 0; }
  void reset(int fd = -1) {
    if (fd_ >= 0) ::close(fd_);  // an error here leaves nothing to do: on Linux the descriptor is gone either way
    fd_ = fd;
  }

 private:
  int fd_ = -1;
};

}  // namespace troupe
