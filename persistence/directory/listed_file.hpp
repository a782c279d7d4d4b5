#pragma once
/// DIR/log/listed: the fingerprint by which a node detects an edit of `members` (cluster/members/members_file.hpp).

#include <filesystem>
#include <optional>
#include <string>

#include "persistence/store/medium.hpp"

namespace troupe::persistence {

inline constexpr auto listed_file = "log/listed";

inline std::optional<std::string> read_listed_fingerprint(const std::filesystem::path& directory, medium& on) {
  constexpr std::size_t max_bytes = 64;
  const auto stored = on.open(directory / listed_file, medium::mode::read);
  return stored ? std::optional(stored->read_at(max_bytes, 0)) : std::nullopt;
}

}  // namespace troupe::persistence
