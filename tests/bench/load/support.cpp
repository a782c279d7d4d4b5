#include "support.hpp"

#include <time.h>

#include <array>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>

namespace zkload {

std::uint64_t now_ns() {
  timespec t{};
  clock_gettime(CLOCK_MONOTONIC, &t);
  return std::uint64_t(t.tv_sec) * ns_per_s + std::uint64_t(t.tv_nsec);
}

std::string format(const char* pattern, ...) {
  std::array<char, 1024> text{};
  va_list arguments;
  va_start(arguments, pattern);
  std::vsnprintf(text.data(), text.size(), pattern, arguments);
  va_end(arguments);
  return text.data();
}

void violation(const std::string& what) {
  if (counted.violations < 10) std::fprintf(stderr, "zkload: VIOLATION: %s\n", what.c_str());
  ++counted.violations;
}

void die(const std::string& why) {
  std::fprintf(stderr, "zkload: %s\n", why.c_str());
  std::exit(2);
}

}  // namespace zkload
