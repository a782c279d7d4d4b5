#include "tools/migration/plan/node_conf_draft.hpp"

#include <algorithm>
#include <sstream>

#include "base/ini_syntax.hpp"
#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "migration/operations/cut_over.hpp"
#include "server/config/configuration_reader.hpp"
#include "server/config/configuration_value.hpp"
#include "server/config/key.hpp"
#include "server/config/service_paths.hpp"

namespace troupe::migration {

node_conf_draft node_conf_draft::parse(const std::string& text, const std::filesystem::path& file,
                                       const std::map<std::string, std::string>& generated) {
  std::istringstream input(plain_syntax(plain_text(text)) + "\n\n");
  const auto content = caf::actor_system_config::parse_config(input);
  if (!content || ini_syntax_error(input.view())) {
    node_actor_config caf;
    throw refused(joined(parse_configuration(text, file.string(), file.parent_path(), caf).errors, "\n"));
  }
  node_conf_draft draft;
  for (const auto& [name, value] : *content) {
    const auto* group = caf::get_if<caf::config_value::dictionary>(&value);
    if (group == nullptr) continue;
    if (name != "troupe") draft.other_groups += "\n[" + name + "]\n";
    for (const auto& [key, one] : *group) {
      if (name == "troupe")
        draft.values[key_of_setting(key)] = value_text(one);
      else
        draft.other_groups += key + " = " + value_text(one) + "\n";
    }
  }
  for (const auto& [key, value] : draft.values)
    if (const auto found = generated.find(key); found == generated.end() || found->second != value)
      draft.own.insert(key);
  return draft;
}

void node_conf_draft::set_own(const std::vector<std::string>& settings) {
  if (settings.empty()) return;
  caf::settings content;
  key_lines places;
  const auto errors = override_settings(settings, content, places);
  if (!errors.empty()) throw refused(joined(errors, "\n"));
  for (const auto& [key, value] : content["troupe"].as_dictionary()) {
    values[key_of_setting(key)] = value_text(value);
    own.insert(key_of_setting(key));
  }
}

std::vector<std::string> node_conf_draft::own_settings() const {
  std::vector<std::string> settings;
  settings.reserve(own.size());
  for (const auto& key : own) settings.push_back(key + "=" + values.at(key));
  return settings;
}

void node_conf_draft::take_translation(const zoo_cfg_result& zookeeper, bool has_admin_server) {
  auto translated = zookeeper.translated;
  // Nodes without data must not serve an empty tree.
  translated["auto-bootstrap"] = "false";
  const bool keeps_http = has_admin_server || own.contains("http-port") || own.contains("console");
  std::erase_if(translated, [&](const auto& entry) {
    return entry.second == "[]" || entry.first == "zookeeper-dirs" ||
           (!keeps_http && (entry.first.starts_with("http-") || entry.first == "console"));
  });
  std::erase_if(values, [&](const auto& entry) { return !own.contains(entry.first); });
  values.merge(translated);
}

std::map<std::string, std::string> node_conf_draft::generated() const {
  auto found = values;
  std::erase_if(found, [&](const auto& entry) { return own.contains(entry.first); });
  return found;
}

std::string node_conf_draft::string_of(const std::string& key) const {
  const auto found = values.find(key);
  if (found == values.end()) return {};
  const auto value = caf::config_value::parse(found->second);
  const auto* text = value ? caf::get_if<std::string>(&*value) : nullptr;
  return text != nullptr ? *text : "";
}

bool node_conf_draft::has_passwords() const {
  return std::ranges::any_of(values, [](const auto& entry) {
    const auto* row = keys::find_key(keys::node_keys(), entry.first);
    // A repository's command or address may contain a token.
    return entry.first == "backup" || entry.first == "super-digest" || (row != nullptr && row->is_hidden);
  });
}

std::string node_conf_draft::text() const {
  std::string text =
      "; The configuration of this node, which `troupe migrate in` has made from ZooKeeper's. The node reads no "
      "zoo.cfg.\n"
      "; `man troupe-node.conf` describes every key. After a change: systemctl restart troupe\n"
      "[troupe]\n";
  auto rest = values;
  for (const auto& row : keys::node_keys())
    if (const auto entry = rest.extract(row.name)) text += entry.key() + " = " + entry.mapped() + "\n";
  // The check of the file reports these unknown keys.
  for (const auto& [key, value] : rest) text += key + " = " + value + "\n";
  return text + other_groups;
}

configuration_result node_conf_draft::load() const {
  node_actor_config caf;
  return parse_configuration(text(), "the new node.conf", service_paths::configuration_dir, caf);
}

}  // namespace troupe::migration
