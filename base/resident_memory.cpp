#include "base/resident_memory.hpp"

#include <fcntl.h>
#include <malloc.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <cstdlib>
#include <fstream>
#include <string_view>

#include "base/unique_fd.hpp"

// Every sanitizer's runtime defines this function.
extern "C" __attribute__((weak)) void
__sanitizer_print_stack_trace();  // NOLINT(*-reserved-identifier,cert-dcl*,*-naming)

// Only jemalloc defines this function, and a program that embeds a node may use another allocator.
extern "C" __attribute__((weak)) int mallctl(const char*, void*, std::size_t*, void*, std::size_t);

namespace troupe {

void release_free_memory() {
  if (&mallctl != nullptr)
    mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);  // 4096 is MALLCTL_ARENAS_ALL.
  else
    ::malloc_trim(0);
}

namespace {

std::uint64_t anonymous_bytes_of_mappings(const std::string& process) {
  constexpr std::string_view label = "Anonymous:";
  std::ifstream mappings(process + "/smaps");
  std::uint64_t kib = 0;
  for (std::string line; std::getline(mappings, line);)
    if (line.starts_with(label)) kib += std::strtoull(line.c_str() + label.size(), nullptr, 10);
  return kib * 1024;
}

std::uint64_t anonymous_bytes(int statm, const std::string& process) {
  std::array<char, 128> text{};
  const auto size = ::pread(statm, text.data(), text.size() - 1, 0);
  if (size <= 0) return 0;
  std::array<std::uint64_t, 3> pages{};  // mapped, resident, resident and backed by a file
  const char* next = text.data();
  for (auto& number : pages) {
    const auto [end, error] = std::from_chars(next, text.data() + size, number);
    if (error != std::errc{} || *end != ' ') return 0;
    next = end + 1;
  }
  // Every process maps files, but gVisor always reports 0 here.
  if (const auto bytes = pages[2] == 0 ? anonymous_bytes_of_mappings(process) : 0) return bytes;
  return pages[1] > pages[2] ? (pages[1] - pages[2]) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)) : 0;
}

}  // namespace

std::uint64_t resident_memory_bytes() {
  if (&__sanitizer_print_stack_trace != nullptr) return 0;
  // It stays open, so that the answer does not depend on a free descriptor.
  static const int statm = ::open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  return anonymous_bytes(statm, "/proc/self");
}

std::uint64_t resident_memory_bytes_of(const std::string& process) {
  const unique_fd statm(::open((process + "/statm").c_str(), O_RDONLY | O_CLOEXEC));
  return anonymous_bytes(statm.get(), process);
}

}  // namespace troupe
