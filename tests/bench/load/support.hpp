/// What every part of the load generator uses: the clock, text, and the account of what went wrong.
#pragma once

#include <cstdint>
#include <string>

namespace zkload {

constexpr std::uint64_t ns_per_ms = 1'000'000;
constexpr std::uint64_t ns_per_s = 1'000'000'000;

std::uint64_t now_ns();

/// A number of seconds, as options give them, in nanoseconds.
inline std::uint64_t to_ns(double seconds) { return static_cast<std::uint64_t>(seconds * double(ns_per_s)); }

/// Every input has an output of its own that looks like chance.
constexpr std::uint64_t scrambled(std::uint64_t x) {
  x += 0x9e3779b97f4a7c15;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
  x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
  return x ^ (x >> 31);
}

std::string format(const char* pattern, ...) __attribute__((format(printf, 1, 2)));

/// For %llu.
constexpr unsigned long long ull(std::uint64_t v) { return v; }

/// Of this process, since it does one thing and ends.
struct account {
  std::uint64_t violations = 0;  ///< promises that the server broke
  std::uint64_t lost = 0;        ///< requests without an answer, because a connection ended
  std::uint64_t drops = 0;       ///< connections that ended although nobody closed them
  std::uint64_t expired = 0;     ///< sessions
};
inline account counted;

/// The server broke a promise.
void violation(const std::string& what);

/// Nothing could be measured: exit status 2.
[[noreturn]] void die(const std::string& why);

}  // namespace zkload
