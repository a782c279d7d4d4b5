#pragma once
// Cap'n Proto 0.9, which Debian 12 has, compares `const char*` with kj::StringPtr through C++20's reversed operator==. Since GCC 13 and
// clang 16, a declared operator!= forbids that reversal, so <capnp/blob.h> does not compile. This header adds the two missing operators.
// It takes the place of <kj/string.h>, because the code that capnp generates includes no header of ours.
#pragma GCC system_header

#include_next <kj/string.h>

#include <concepts>

namespace kj {

template <std::same_as<StringPtr> Text>
bool operator==(const char* left, const Text& right) {
  return right.operator==(StringPtr(left));
}

template <std::same_as<StringPtr> Text>
bool operator!=(const char* left, const Text& right) {
  return !right.operator==(StringPtr(left));
}

}  // namespace kj
