/// The paths of the znodes that --fill makes.
#pragma once

#include <cstdint>
#include <string>

#include "options.hpp"
#include "support.hpp"

namespace zkload {

constexpr std::uint64_t filled_per_directory = 1000;

inline std::string filled_directory(const options& o, std::uint64_t number) {
  return o.base + format("/a%llu/b%03llu", ull(number / 1000), ull(number % 1000));
}

inline std::string filled_leaf(const options& o, std::uint64_t key) {
  return filled_directory(o, key / filled_per_directory) + format("/n%03llu", ull(key % filled_per_directory));
}

}  // namespace zkload
