/// The data of znodes, made so that whoever reads it can tell whether somebody wrote it there: a tag of 8 bytes, which
/// names the write, and a body that follows from the key and the tag.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "support.hpp"

namespace zkload {

/// `step(piece, size)` gets each piece of the value in turn, until it returns false.
template <class Step>
bool walk_value(std::size_t size, std::uint64_t key, std::uint64_t tag, Step step) {
  if (size >= 8) {
    if (!step(&tag, 8)) return false;
    size -= 8;
  } else {
    tag = 0;
  }
  std::uint64_t x = scrambled(key ^ scrambled(tag));
  while (size > 0) {
    std::size_t piece = std::min<std::size_t>(size, 8);
    x = x * 6364136223846793005U + 1442695040888963407U;
    if (!step(&x, piece)) return false;
    size -= piece;
  }
  return true;
}

inline void append_value(std::string& out, std::size_t size, std::uint64_t key, std::uint64_t tag) {
  std::size_t at = out.size();
  out.resize(at + size);
  char* to = out.data() + at;
  walk_value(size, key, tag, [&](const void* piece, std::size_t n) {
    std::memcpy(to, piece, n);
    to += n;
    return true;
  });
}

/// Whether `value` is one that was written to `key`; `tag` tells by which write.
inline bool check_value(std::string_view value, std::size_t size, std::uint64_t key, std::uint64_t& tag) {
  tag = 0;
  if (value.size() != size) return false;
  if (size >= 8) std::memcpy(&tag, value.data(), 8);
  const char* from = value.data();
  return walk_value(size, key, tag, [&](const void* piece, std::size_t n) {
    bool same = std::memcmp(from, piece, n) == 0;
    from += n;
    return same;
  });
}

}  // namespace zkload
