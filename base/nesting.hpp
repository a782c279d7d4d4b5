#pragma once
/// CAF's parser and the copies of a JSON value recurse, so deeply nested input would overflow the stack.

#include <string_view>

namespace troupe {

inline constexpr int max_nesting = 32;
inline constexpr const char* nesting_refusal = "has more than 32 levels of nested lists and maps";

/// Counts the brackets and braces outside double quotes.
inline bool is_nested_too_deeply(std::string_view text) {
  int depth = 0;
  bool in_string = false;
  for (std::size_t at = 0; at < text.size() && depth <= max_nesting; ++at) {
    const char letter = text[at];
    if (letter == '"') in_string = !in_string;
    if (in_string && letter == '\\') ++at;
    if (in_string) continue;
    if (letter == '[' || letter == '{') ++depth;
    if ((letter == ']' || letter == '}') && depth > 0) --depth;
  }
  return depth > max_nesting;
}

}  // namespace troupe
