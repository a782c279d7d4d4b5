#include "cluster/tree/walk.hpp"

#include <algorithm>
#include <cstring>

namespace troupe::tree {

void walk(const database& db, std::string_view top,
          const std::function<void(const std::string& path, const znode&)>& visit) {
  std::vector<std::string> open{std::string(top)};
  while (!open.empty()) {
    const auto path = std::move(open.back());
    open.pop_back();
    const auto* node = db.find(path);
    if (node == nullptr) return;  // only the top may be missing
    visit(path, *node);
    const auto first = open.size();
    db.for_each_child(*node, [&](std::string_view name) {
      auto child = path == "/" ? path : path + "/";
      open.push_back(child.append(name));
    });
    std::sort(open.begin() + static_cast<std::ptrdiff_t>(first), open.end(), std::greater<>());
  }
}

bool walk_order::operator()(std::string_view a, std::string_view b) const {
  // Neighbours in a map share long prefixes, which words skip faster than bytes.
  constexpr std::size_t word = 8;
  while (a.size() >= word && b.size() >= word && std::memcmp(a.data(), b.data(), word) == 0) {
    a.remove_prefix(word);
    b.remove_prefix(word);
  }
  const auto [at, other] = std::mismatch(a.begin(), a.end(), b.begin(), b.end());
  if (at == a.end() || other == b.end()) return other != b.end();
  // A slash ends a name, and a name stands before those that it begins.
  if (*at == '/' || *other == '/') return *at == '/';
  return static_cast<unsigned char>(*at) < static_cast<unsigned char>(*other);
}

}  // namespace troupe::tree
