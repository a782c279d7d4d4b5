#include "server/config/effective_settings.hpp"

#include <set>

#include "base/text.hpp"
#include "server/config/key.hpp"

namespace troupe {

setting_map effective_settings(const node_config& config, const caf_settings& of_caf) {
  // The commands of a repository may contain tokens, and a digest lets its reader guess the password.
  static const std::set<std::string> sensitive{"put", "get", "list", "remove", "super-digest"};
  setting_map settings;
  for (const auto& row : keys::node_keys())
    if (row.name != "backup") settings[row.name] = {row.print(config), row.is_hidden || sensitive.contains(row.name)};
  for (const auto& row : keys::backup_keys())
    settings["backup." + row.name] = {row.print(config.backup), row.is_hidden || sensitive.contains(row.name)};
  for (const auto& [key, value] : of_caf) settings[key] = {value, key.ends_with("passphrase")};
  const auto member_text = [](const member_config& one) {
    return std::to_string(one.id) + "=" + one.address.text() + (one.observer ? " observer" : "") +
           (one.weight != 1 ? " weight=" + std::to_string(one.weight) : "") +
           (one.group != 0 ? " group=" + std::to_string(one.group) : "");
  };
  settings["members"].value = joined(config.members, ",", member_text);
  return settings;
}

}  // namespace troupe
