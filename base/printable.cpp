#include "base/printable.hpp"

#include <array>
#include <cstdint>

#include "base/hex.hpp"

namespace troupe {
namespace {

/// U+0080 to U+009F.
bool starts_with_c1_control(std::string_view text) {
  return text.size() >= 2 && text[0] == '\xC2' && (static_cast<unsigned char>(text[1]) & 0xE0U) == 0x80;
}

}  // namespace

std::size_t utf8_length(std::string_view text) {
  if (text.empty()) return 0;
  const auto first = static_cast<unsigned char>(text[0]);
  if (first < 0x80) return 1;
  const std::size_t length = first >> 5 == 6 ? 2 : first >> 4 == 14 ? 3 : first >> 3 == 30 ? 4 : 0;
  if (length == 0 || length > text.size()) return 0;
  std::uint32_t point = first & (0x7FU >> length);
  for (std::size_t i = 1; i < length; ++i) {
    const auto next = static_cast<unsigned char>(text[i]);
    if (next >> 6 != 2) return 0;
    point = point << 6 | (next & 0x3FU);
  }
  constexpr std::array<std::uint32_t, 5> least{0, 0, 0x80, 0x800, 0x10000};
  const bool is_surrogate = point >= 0xD800 && point < 0xE000;
  return point < least[length] || point > 0x10FFFF || is_surrogate ? 0 : length;
}

std::string printable(std::string_view text, std::string_view keep) {
  std::string result;
  result.reserve(text.size());
  while (!text.empty()) {
    const auto first = static_cast<unsigned char>(text[0]);
    const bool is_control = first < 0x20 || first == 0x7f || starts_with_c1_control(text);
    const auto length = utf8_length(text);
    if (length == 0 || (is_control && keep.find(text[0]) == std::string_view::npos)) {
      result += "\\x";
      result += to_hex_digits(first, 2);
      text.remove_prefix(1);
    } else {
      result += text.substr(0, length);
      text.remove_prefix(length);
    }
  }
  return result;
}

std::string printable_lines(std::string_view text) {
  std::string result;
  for (auto end = text.find("\r\n"); end != std::string_view::npos; end = text.find("\r\n")) {
    result += printable(text.substr(0, end), "\t\n");
    result += "\r\n";
    text.remove_prefix(end + 2);
  }
  return result + printable(text, "\t\n");
}

std::string printable_json(std::string json) {
  if (json.find('\x7f') == std::string::npos && json.find('\xC2') == std::string::npos) return json;
  std::string result;
  result.reserve(json.size());
  for (std::string_view rest = json; !rest.empty(); rest.remove_prefix(1)) {
    const bool is_c1 = starts_with_c1_control(rest);
    if (is_c1) rest.remove_prefix(1);
    if (is_c1 || rest[0] == '\x7f') {
      result += "\\u";
      result += to_hex_digits(static_cast<unsigned char>(rest[0]), 4);
    } else {
      result += rest[0];
    }
  }
  return result;
}

}  // namespace troupe
