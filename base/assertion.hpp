#pragma once
/// Assertions that stay on in every build. They are for what only an error of our own can break. What a peer sends is
/// never asserted: it is refused, with a reason.

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace troupe::zab {

struct named_value {
  template <std::integral Number>
  named_value(std::string_view n, Number v) : name(n), value(static_cast<std::int64_t>(v)) {}

  std::string_view name;
  std::int64_t value;
};

/// Throws std::logic_error: the node ends before it can do harm.
[[noreturn]] void assertion_failed(std::string_view fact, std::initializer_list<named_value>);

/// `fact`: what must be true here, as one sentence. The values are those that show why it is not.
inline void assert_that(bool holds, std::string_view fact, std::initializer_list<named_value> values) {
  if (!holds) [[unlikely]]
    assertion_failed(fact, values);
}

}  // namespace troupe::zab
