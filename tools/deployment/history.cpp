#include "tools/deployment/history.hpp"

#include <algorithm>
#include <set>

namespace troupe::tools::deployment {

/// Release 0.10 repeats an entry when a state returns, so the number of equal entries counts too.
bool knows_history(state_history own, state_history other) {
  std::ranges::sort(own);
  std::ranges::sort(other);
  return std::ranges::includes(own, other);
}

state_history extended_history(state_history history, const std::string& state, const std::string& origin) {
  if (history.empty() || !history.back().starts_with(state + "-")) history.push_back(state + "-" + origin);
  return history;
}

state_history merged_history(const state_history& of_directory, state_history of_machine) {
  if (knows_history(of_directory, of_machine)) return of_directory;
  std::multiset<std::string> unmatched(of_machine.begin(), of_machine.end());
  for (const auto& entry : of_directory)
    if (unmatched.extract(entry).empty()) of_machine.push_back(entry);
  return of_machine;
}

}  // namespace troupe::tools::deployment
