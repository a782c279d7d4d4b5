#pragma once
/// The persistent watches that a client registers again with setWatches2 after a reconnect. The events that they missed
/// are replayed from the transaction log.

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>

namespace troupe::commit {

struct text_hash {
  using is_transparent = void;
  std::size_t operator()(std::string_view s) const { return std::hash<std::string_view>{}(s); }
};

struct returned_watches {
  std::unordered_set<std::string, text_hash, std::equal_to<>> persistent;
  std::unordered_set<std::string, text_hash, std::equal_to<>> persistent_recursive;

  bool empty() const { return persistent.empty() && persistent_recursive.empty(); }

  /// The size of the longest watched path that covers this znode, if there is one. Costs a look-up per level.
  std::optional<std::size_t> watched_prefix(std::string_view path) const {
    if (persistent.contains(path)) return path.size();
    if (persistent_recursive.empty()) return {};
    for (auto above = path; !above.empty(); above = above.substr(0, above.rfind('/')))
      if (persistent_recursive.contains(above)) return above.size();
    if (persistent_recursive.contains(std::string_view{"/"})) return 1;
    return {};
  }
};

}  // namespace troupe::commit
