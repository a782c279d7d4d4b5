#include "cluster/doors/withdrawal.hpp"

#include <algorithm>

#include "base/text.hpp"

namespace troupe::doors {

namespace {

/// The data of an ensemble gets another directory only when it is cloned or restored, so few lines are ever in use.
constexpr std::size_t max_withdrawal_lines = 16;

struct withdrawal_line {
  std::string first;
  std::string entry;
};

std::vector<withdrawal_line> withdrawal_lines(std::string_view stored) {
  std::vector<withdrawal_line> lines;
  for (const auto& line : split(stored, '\n')) {
    const auto words = split(line, ' ');
    if (words.size() == 2 && !words[0].empty() && !words[1].empty()) lines.push_back({words[0], words[1]});
  }
  return lines;
}

}  // namespace

bool precedes(const std::vector<std::string>& entries, const std::string& earlier, const std::string& later) {
  const auto place_of_later = std::ranges::find(entries, later);
  return place_of_later != entries.end() && std::ranges::find(entries, earlier) < place_of_later;
}

withdrawal_state judge_withdrawal(const deployed_history& own, std::string_view stored) {
  withdrawal_state state;
  for (const auto& [first, entry] : withdrawal_lines(stored)) {
    if (!own.is_unreadable && !std::ranges::contains(own.entries, first)) continue;
    state = {entry, entry != own.undone && !std::ranges::contains(own.entries, entry)};
    if (state.is_missed) break;
  }
  return state;
}

std::optional<std::string> with_own_withdrawal(const deployed_history& own, std::string_view stored) {
  if (!std::ranges::contains(own.entries, own.ended)) return std::nullopt;
  auto lines = withdrawal_lines(stored);
  bool has_line = false;
  bool is_newer = false;
  for (auto& [first, entry] : lines) {
    if (!std::ranges::contains(own.entries, first)) continue;
    has_line = true;
    if (entry == own.ended || (entry != own.undone && !precedes(own.entries, entry, own.ended))) continue;
    entry = own.ended;
    is_newer = true;
  }
  if (has_line && !is_newer) return std::nullopt;
  if (!has_line) lines.push_back({own.entries.front(), own.ended});
  if (lines.size() > max_withdrawal_lines) lines.erase(lines.begin());
  return joined(lines, "", [](const withdrawal_line& one) { return one.first + ' ' + one.entry + '\n'; });
}

}  // namespace troupe::doors
