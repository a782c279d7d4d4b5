#include "base/hex.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "base/text.hpp"

namespace troupe {

std::string to_hex(std::int64_t number) { return "0x" + to_hex_digits(static_cast<std::uint64_t>(number)); }

std::string to_hex_digits(std::uint64_t number, std::size_t width) {
  std::array<char, 16> digits{};
  const auto* end = std::to_chars(digits.data(), digits.data() + digits.size(), number, 16).ptr;
  const auto count = static_cast<std::size_t>(end - digits.data());
  return std::string(width - std::min(width, count), '0').append(digits.data(), count);
}

std::string bytes_to_hex(std::string_view bytes) {
  std::string text;
  text.reserve(2 * bytes.size());
  for (const char byte : bytes) text += to_hex_digits(static_cast<unsigned char>(byte), 2);
  return text;
}

std::optional<std::int64_t> parse_hex(std::string_view text) {
  if (!text.starts_with("0x")) return std::nullopt;
  const auto number = parse_hex_digits(text.substr(2));
  if (!number) return std::nullopt;
  return static_cast<std::int64_t>(*number);
}

std::optional<std::uint64_t> parse_hex_digits(std::string_view text) { return parse_integer<std::uint64_t>(text, 16); }

std::optional<std::string> hex_to_bytes(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (std::size_t at = 0; at < text.size(); at += 2) {
    const auto byte = parse_hex_digits(text.substr(at, 2));
    if (!byte) return std::nullopt;
    bytes += static_cast<char>(*byte);
  }
  return bytes;
}

}  // namespace troupe
