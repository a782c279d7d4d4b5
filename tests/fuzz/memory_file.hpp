#pragma once
/// A file without a disk, for decoders that take a path.

#include <sys/mman.h>
#include <unistd.h>

#include "base/unique_fd.hpp"
#include "tests/fuzz/fuzz.hpp"

namespace troupe::fuzz {

class memory_file {
 public:
  explicit memory_file(std::string_view content) {
    FUZZ_CHECK(::write(fd_.get(), content.data(), content.size()) == static_cast<ssize_t>(content.size()));
  }
  std::string path() const { return "/proc/self/fd/" + std::to_string(fd_.get()); }

 private:
  unique_fd fd_{::memfd_create("fuzz", MFD_CLOEXEC)};
};

}  // namespace troupe::fuzz
