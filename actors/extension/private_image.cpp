#include "actors/extension/private_image.hpp"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <fstream>
#include <sstream>
#include <system_error>
#include <vector>

#include "base/unique_fd.hpp"

namespace troupe {

namespace {

struct memory_mapping {
  std::uintptr_t begin = 0;
  std::uintptr_t end = 0;
  std::string permissions;
  std::string device;
  std::string inode;
};

std::vector<memory_mapping> own_mappings() {
  std::vector<memory_mapping> all;
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    auto& one = all.emplace_back();
    char dash = 0;
    std::string offset;
    std::istringstream(line) >> std::hex >> one.begin >> dash >> one.end >> one.permissions >> offset >> one.device >>
        one.inode;
  }
  return all;
}

/// The copy is a file in memory, because systemd's MemoryDenyWriteExecute forbids making anonymous memory executable.
void replace_by_copy(const memory_mapping& mapping) {
  auto* address = reinterpret_cast<void*>(mapping.begin);
  const auto size = mapping.end - mapping.begin;
  const int protection =
      PROT_READ | (mapping.permissions[1] == 'w' ? PROT_WRITE : 0) | (mapping.permissions[2] == 'x' ? PROT_EXEC : 0);
  const unique_fd copy(::memfd_create("troupe-plug-in", MFD_CLOEXEC));
  // AddressSanitizer's write() would reject the gaps between variables.
  if (!copy || ::syscall(SYS_write, copy.get(), address, size) != static_cast<long>(size) ||
      ::mmap(address, size, protection, MAP_PRIVATE | MAP_FIXED, copy.get(), 0) == MAP_FAILED)
    throw std::system_error(errno, std::generic_category(), "cannot copy it into memory");
}

}  // namespace

void detach_from_file(const void* base) {
  const auto all = own_mappings();
  const auto first = std::ranges::find(all, reinterpret_cast<std::uintptr_t>(base), &memory_mapping::begin);
  if (first == all.end()) throw std::runtime_error("cannot find it in /proc/self/maps");
  for (const auto& one : all)
    if (one.device == first->device && one.inode == first->inode && one.permissions.starts_with('r'))
      replace_by_copy(one);
}

}  // namespace troupe
