#include "base/percent_encoding.hpp"

namespace troupe {

std::string percent_encoded(std::string_view text, std::string_view kept) {
  constexpr std::string_view unreserved = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string result;
  for (const char letter : text) {
    if (unreserved.find(letter) != std::string_view::npos || kept.find(letter) != std::string_view::npos) {
      result += letter;
      continue;
    }
    const auto byte = static_cast<unsigned char>(letter);
    result += {'%', digits[byte / 16U], digits[byte % 16U]};
  }
  return result;
}

}  // namespace troupe
