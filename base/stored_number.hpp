#pragma once
/// A number in a file: its bytes as they are in memory.

#include <cstring>
#include <string>
#include <string_view>

namespace troupe::persistence {

template <class Number>
std::string stored_form(Number number) {
  return {reinterpret_cast<const char*>(&number), sizeof number};
}

/// The caller has seen to it that there are enough bytes.
template <class Number>
Number number_at(std::string_view bytes, std::size_t offset) {
  Number number{};
  std::memcpy(&number, bytes.data() + offset, sizeof number);
  return number;
}

}  // namespace troupe::persistence
