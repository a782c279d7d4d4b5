#pragma once
/// Chance for one purpose: what it draws depends on the seed and on its name alone. So a new kind of fault, which has a
/// stream of its own, changes no seed in which it does not happen.

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace troupe::sim {

class random_stream {
 public:
  random_stream(std::uint64_t seed, std::string_view name) : state_(seed * 0x9e3779b97f4a7c15) {
    for (unsigned char letter : name) state_ = (state_ ^ letter) * 0x100000001b3;
  }

  /// The next 64 bits (splitmix64).
  std::uint64_t operator()() {
    state_ += 0x9e3779b97f4a7c15;
    std::uint64_t bits = state_;
    bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
    return bits ^ (bits >> 31);
  }

  std::uint64_t draw(std::uint64_t n) { return n < 2 ? 0 : (*this)() % n; }  ///< less than n
  bool one_in(std::uint64_t n) { return draw(n) == 0; }

  template <class T = std::int64_t>
  T between(std::type_identity_t<T> low, std::type_identity_t<T> high) {
    if (high <= low) return low;
    return static_cast<T>(low + static_cast<T>(draw(static_cast<std::uint64_t>(high - low) + 1)));
  }

  template <class T, std::size_t N>
  T one_of(const T (&list)[N]) {
    return list[draw(N)];
  }

  /// std::shuffle differs from one standard library to the next.
  template <class T>
  void shuffle(std::vector<T>& list) {
    for (auto left = list.size(); left > 1; --left) std::swap(list[left - 1], list[draw(left)]);
  }

 private:
  std::uint64_t state_;
};

}  // namespace troupe::sim
