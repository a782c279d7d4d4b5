#include "tools/commands/setup/directory_merge.hpp"

#include <algorithm>
#include <set>

#include "base/plain_text.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/setup/settings_text.hpp"

namespace troupe::tools::setup {

namespace {

std::string entry_text(const std::vector<settings_entry>& entries, const std::string& key) {
  const auto found = std::ranges::find(entries, key, &settings_entry::key);
  return found == entries.end() ? "" : found->text;
}

/// The comments of the copy that do not stand at an edited key. A merge does not keep a change of those.
std::string without_entries(const std::string& text, const std::vector<settings_entry>& entries,
                            const std::set<std::string>& keys) {
  auto rest = without_keys(text, keys);
  for (const auto& entry : entries) {
    const auto at = keys.contains(entry.key) ? rest.find(entry.comments) : std::string::npos;
    if (at != std::string::npos) rest.erase(at, entry.comments.size());
  }
  return rest;
}

merged_file merge_settings(const file_versions& versions) {
  const auto checked = [](const file_version& version) {
    auto text = plain_text(version.value_or(""));
    check_syntax(text, {});
    return text;
  };
  const auto base_text = checked(versions.base);
  const auto own_text = checked(versions.own);
  const auto deployed_text = checked(versions.deployed);
  const auto base = settings_in(base_text);
  auto own = settings_in(own_text);
  const auto deployed = settings_in(deployed_text);

  merged_file result;
  std::set<std::string> edited;
  std::set<std::string> kept;
  for (const auto& side : {base, own}) {
    for (const auto& entry : side) {
      const auto& key = entry.key;
      if (entry_text(own, key) == entry_text(base, key)) continue;
      edited.insert(key);
      if (entry_text(deployed, key) == entry_text(base, key))
        kept.insert(key);
      else if (entry_text(deployed, key) != entry_text(own, key))
        result.drops_edit = true;
    }
  }
  result.drops_edit |= without_entries(own_text, own, edited) != without_entries(base_text, base, edited);
  result.keeps_edit = !kept.empty();
  std::erase_if(own, [&](const auto& entry) { return !kept.contains(entry.key); });
  result.content = kept.empty() ? versions.deployed : with_entries(without_keys(deployed_text, kept), own);
  return result;
}

}  // namespace

merged_file merge_file(const file_versions& versions) {
  const auto& [base, own, deployed, is_base_known, has_settings] = versions;
  if (own == deployed || (is_base_known && own == base)) return {deployed};
  if (is_base_known && deployed == base) return {.content = own, .keeps_edit = true};
  if (is_base_known && has_settings) {
    try {
      return merge_settings(versions);
    } catch (const usage_error&) {
      return {.content = deployed, .drops_edit = true};  // The edit is not valid syntax.
    }
  }
  return {.content = deployed, .drops_edit = own.has_value()};
}

}  // namespace troupe::tools::setup
