#include "actors/client/recipes/logic/lock_entries.hpp"

#include <algorithm>
#include <string_view>

namespace troupe::recipes {

namespace {

constexpr std::size_t sequence_digits = 10;
constexpr const char* own_prefix = "troupe-";
constexpr const char* twin_marker = "-curator-";

bool has_marker(std::string_view name, std::string_view marker) { return name.find(marker) != name.npos; }

std::string_view sequence_of(std::string_view name) { return name.substr(name.size() - sequence_digits); }

bool is_read_entry(std::string_view name) { return has_marker(name, "__rlock__") || has_marker(name, "__READ__"); }

bool is_lease(std::string_view name) { return has_marker(name, "lease-"); }

/// "lock-" at the start is the default of the request type troupe.lock.
bool is_lock_entry(std::string_view name) {
  if (name.starts_with(own_prefix) && has_marker(name, twin_marker)) return false;
  return is_read_entry(name) || has_marker(name, "__lock__") || has_marker(name, "__WRIT__") ||
         has_marker(name, "-lock-") || name.starts_with("lock-");
}

std::vector<std::string> in_sequence(const std::vector<std::string>& names, bool (*counts)(std::string_view)) {
  std::vector<std::string> out;
  for (const auto& name : names) {
    const bool is_sequential =
        name.size() > sequence_digits && sequence_of(name).find_first_not_of("0123456789") == name.npos;
    if (is_sequential && counts(name)) out.push_back(name);
  }
  std::sort(out.begin(), out.end(), [](auto& a, auto& b) { return sequence_of(a) < sequence_of(b); });
  return out;
}

}  // namespace

std::vector<std::string> entry_prefixes(lock_kind kind, const std::string& token) {
  const auto entry = own_prefix + token;
  const auto twin = entry + twin_marker;
  if (kind == lock_kind::semaphore) return {entry + "-lease-"};
  if (kind == lock_kind::read) return {entry + "__rlock__", twin + "__READ__"};
  return {entry + "__lock__", twin + (kind == lock_kind::write ? "__WRIT__" : "lock-")};
}

std::vector<std::string> line_of(const std::vector<std::string>& names) { return in_sequence(names, is_lock_entry); }

std::vector<std::string> blockers_of(const std::string& entry, lock_kind kind, const std::vector<std::string>& names) {
  auto ahead = in_sequence(names, kind == lock_kind::semaphore ? is_lease : is_lock_entry);
  ahead.erase(std::find(ahead.begin(), ahead.end(), entry), ahead.end());
  if (kind == lock_kind::read) std::erase_if(ahead, is_read_entry);
  return ahead;
}

}  // namespace troupe::recipes
