#include "server/http/path_problem.hpp"

#include <cstddef>
#include <cstdint>
#include <format>

#include "base/printable.hpp"
#include "cluster/tree/path.hpp"

namespace troupe::http {

namespace {

/// `character` is one valid character of UTF-8.
std::uint32_t code_point_of(std::string_view character) {
  const std::uint32_t lead_mask = character.size() == 1 ? 0x7fU : 0x7fU >> character.size();
  std::uint32_t code = static_cast<std::uint8_t>(character.front()) & lead_mask;
  for (const char byte : character.substr(1)) code = (code << 6U) | (static_cast<std::uint8_t>(byte) & 0x3fU);
  return code;
}

std::string character_problem(std::string_view path) {
  while (!path.empty()) {
    const auto character = path.substr(0, utf8_length(path));
    if (character.empty()) return "it is not UTF-8";
    path.remove_prefix(character.size());
    if (tree::valid_path(std::format("/a{}a", character))) continue;
    const auto code = code_point_of(character);
    const char* kind = code > 0xffff ? "an emoji or another character above U+FFFF"
                       : code < 0xa0 ? "a control character"
                                     : "a private or special character";
    return std::format("it contains U+{:04X}, and ZooKeeper does not allow {}", code, kind);
  }
  return {};
}

}  // namespace

std::string path_problem(std::string_view path, bool sequential) {
  if (tree::valid_path(path, sequential)) return {};
  if (!path.starts_with('/')) return "it does not begin with /";
  if (auto problem = character_problem(path); !problem.empty()) return problem;
  if (path.contains("//")) return "it has an empty name between two slashes";
  if (path.ends_with('/') && !sequential) return "it ends with /";
  return "a name cannot be . or ..";
}

}  // namespace troupe::http
