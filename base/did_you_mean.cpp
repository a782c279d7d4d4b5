#include "base/did_you_mean.hpp"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

namespace troupe {
namespace {

/// The number of letters to change, add or drop.
std::size_t edit_distance(const std::string& from, const std::string& to) {
  std::vector<std::size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), 0);
  for (std::size_t i = 1; i <= from.size(); ++i) {
    std::size_t diagonal = std::exchange(row[0], i);
    for (std::size_t j = 1; j <= to.size(); ++j) {
      const std::size_t changed = diagonal + (from[i - 1] != to[j - 1] ? 1 : 0);
      diagonal = row[j];
      row[j] = std::min({row[j] + 1, row[j - 1] + 1, changed});
    }
  }
  return row[to.size()];
}

}  // namespace

std::string did_you_mean(const std::string& word, const std::set<std::string>& known) {
  const std::string* best = nullptr;
  // With more changes, a hint would name another thing: http-certificate for peer-certificate.
  auto limit = std::min<std::size_t>(2 + word.size() / 3, 3);
  for (const auto& candidate : known) {
    const auto distance = edit_distance(word, candidate);
    if (distance >= limit) continue;
    best = &candidate;
    limit = distance;
  }
  return best != nullptr ? "; did you mean '" + *best + "'?" : "";
}

}  // namespace troupe
