#include "cluster/members/history_identity.hpp"

#include <algorithm>
#include <sstream>

#include "base/hex.hpp"

namespace troupe::zab {

namespace {

constexpr std::size_t history_id_digits = 16;

std::optional<std::uint64_t> parse_history_id(std::string_view text) {
  return text.size() == history_id_digits ? parse_hex_digits(text) : std::nullopt;
}

}  // namespace

history_identity history_identity::child(std::uint64_t child_id, zxid_t branch_zxid) const {
  history_identity result{child_id, ancestors};
  if (id != 0) result.ancestors.insert(result.ancestors.begin(), {id, branch_zxid});
  if (result.ancestors.size() > max_ancestors) result.ancestors.resize(max_ancestors);
  return result;
}

bool history_identity::descends_from(std::uint64_t other) const {
  return std::ranges::find(ancestors, other, &ancestor::id) != ancestors.end();
}

std::string history_identity::text() const {
  auto result = to_hex_digits(id, history_id_digits);
  for (const auto& one : ancestors)
    result += ' ' + to_hex_digits(one.id, history_id_digits) + '@' + to_hex(one.branch_zxid);
  return result;
}

std::optional<history_identity> parse_history_identity(std::string_view text) {
  std::istringstream words{std::string(text)};
  std::string word;
  words >> word;
  const auto id = parse_history_id(word);
  if (!id) return std::nullopt;
  history_identity result{*id};
  while (words >> word) {
    const auto at = word.find('@');
    if (at == std::string::npos || result.ancestors.size() == max_ancestors) return std::nullopt;
    const auto parent = parse_history_id(word.substr(0, at));
    const auto zxid = parse_hex(word.substr(at + 1));
    if (!parent || *parent == 0 || !zxid) return std::nullopt;
    result.ancestors.push_back({*parent, *zxid});
  }
  return result;
}

}  // namespace troupe::zab
