#pragma once
/// Which backup keys a node has. Ids tell keys apart and reveal nothing about them.

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::backup {

inline constexpr std::size_t max_keys = 16;

/// Every error about a key begins with these words, which the manual lists.
inline constexpr std::string_view key_problem_prefix = "backup key mismatch: ";

/// The first key encrypts, and all of them decrypt. The id "" stands for no encryption. An empty list means unknown.
using key_ids = std::vector<std::string>;

inline bool has_key(const key_ids& keys, const std::string& id) { return std::ranges::find(keys, id) != keys.end(); }

inline std::string key_text(const std::string& id) { return id.empty() ? "no key" : "the key " + id; }

}  // namespace troupe::backup
