#include "tools/commands/common/node_source.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>
#include <utility>

#include "base/net/kerberos/environment.hpp"
#include "base/text.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/pause.hpp"
#include "server/config/configuration_source.hpp"
#include "server/config/options_file.hpp"
#include "server/config/service_paths.hpp"
#include "server/node/container.hpp"
#include "server/node/start_record.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

namespace {

/// Splits at blanks outside quotes, as systemd does.
std::vector<std::string> service_words(const std::string& text) {
  std::vector<std::string> words(1);
  char quote = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at];
    if (letter == '\\' && at + 1 < text.size())
      words.back() += text[++at];
    else if (letter == quote)
      quote = 0;
    else if (quote == 0 && (letter == '"' || letter == '\''))
      quote = letter;
    else if (quote == 0 && (letter == ' ' || letter == '\t'))
      words.emplace_back();
    else
      words.back() += letter;
  }
  std::erase(words, "");
  return words;
}

/// The value of TROUPE_OPTIONS, from which the systemd service takes its configuration file.
std::string service_options() {
  if (const char* options = std::getenv("TROUPE_OPTIONS")) return options;
  std::string options = "--config-file=/etc/troupe/node.conf";
  for (const auto& variable : service_variables(read_configuration_file(service_paths::options_file).text))
    if (variable.name == "TROUPE_OPTIONS") options = variable.value;
  return options;
}

/// Empty if the words name no file that this user can read.
node_source source_in_words(const std::vector<std::string>& words) {
  node_source found;
  for (std::size_t at = 0; at < words.size(); ++at) {
    auto word = words[at];
    if (word.starts_with("-D")) word = std::string(word.size() == 2 ? "--property" : "--property=").append(word, 2);
    const auto flag = word.substr(0, word.find('='));
    if (flag != "--config-file" && flag != "--zoo-cfg" && flag != "--set" && flag != "--property") continue;
    std::string value;
    if (flag != word)
      value = word.substr(flag.size() + 1);
    else if (++at < words.size())
      value = words[at];
    if (flag == "--config-file") found.config_file = value;
    if (flag == "--zoo-cfg") found.zoo_cfg = value;
    if (flag == "--set") found.settings.push_back(value);
    if (flag == "--property") found.definitions.push_back(value);
  }
  found = with_migrated_configuration(std::move(found));
  return ::access(found.file().c_str(), R_OK) == 0 ? found : node_source{};
}

/// The entry point adds java.env, KAFKA_OPTS and JVMFLAGS_FILE to these two variables, so `docker exec` has other values.
std::vector<std::string> java_definitions_of(pid_t process) {
  std::map<std::string, std::string> variables;
  std::ifstream file("/proc/" + std::to_string(process) + "/environ", std::ios::binary);
  for (std::string entry; std::getline(file, entry, '\0');) {
    const auto separator = entry.find('=');
    variables[entry.substr(0, separator)] = entry.substr(separator + 1);
  }
  std::vector<std::string> definitions;
  std::istringstream flags(variables["SERVER_JVMFLAGS"] + " " + variables["JVMFLAGS"]);
  for (std::string flag; flags >> flag;)
    if (flag.starts_with("-D")) definitions.push_back(flag.substr(2));
  return definitions;
}

/// Nodes that share one file get their id by --set. A command beside such a node means that node, and not the default id.
node_id id_of_running_node(const node_config& config) {
  const auto is_other = [&](node_id id) {
    return persistence::read_directory(config.data_dir).is_of_another_member(id, config.ensemble);
  };
  if (!persistence::is_used_by_node(config.data_dir) || !is_other(config.id)) return config.id;
  const auto members = config.membership().members;
  const auto found = std::ranges::find_if_not(members, is_other, &zab::member::id);
  return found != members.end() ? found->id : config.id;
}

}  // namespace

bool node_source::has_file_of(const node_source& other) const {
  std::error_code ignored;
  return std::filesystem::equivalent(file(), other.file(), ignored);
}

node_source with_migrated_configuration(node_source source) {
  std::error_code ignored;
  if (source.zoo_cfg.empty() || !std::filesystem::exists(service_paths::migration_record, ignored) ||
      ::access(service_paths::node_conf, R_OK) != 0)
    return source;
  const auto directories = load_zoo_cfg_ensemble(source.zoo_cfg).directories;
  const bool has_marker =
      !directories.empty() && std::filesystem::is_regular_file(directories.front() / "troupe", ignored);
  if (!has_marker) return source;
  source.config_file = service_paths::node_conf;
  source.zoo_cfg.clear();
  source.definitions.clear();
  return source;
}

node_source container_node_source() {
  const auto process = actors::main_process_id();
  const auto words = actors::arguments_of_process(process);
  // In a bundle, the loader and its options come before the program.
  const auto is_node = [](const std::string& program, const std::string& next) {
    return std::filesystem::path(program).filename() == "troupe" && next == "node";
  };
  const auto start = std::ranges::adjacent_find(words, is_node);
  auto source = source_in_words({start, words.end()});
  if (source.zoo_cfg.empty()) return source;
  const auto inherited = java_definitions_of(process);
  source.definitions.insert(source.definitions.begin(), inherited.begin(), inherited.end());
  return source;
}

node_source local_node_source() {
  if (std::getenv("TROUPE_OPTIONS") == nullptr) {
    if (auto source = container_node_source(); !source.empty()) return source;
  }
  return source_in_words(service_words(service_options()));
}

void add_node_source_options(CLI::App& command, node_source& to, const std::string& description) {
  auto* config_file = command.add_option("--config-file", to.config_file, description)->type_name("FILE");
  auto* zoo_cfg = command.add_option("--zoo-cfg", to.zoo_cfg, "ZooKeeper's configuration (zoo.cfg) instead")
                      ->type_name("FILE")
                      ->excludes(config_file);
  command.add_option("--set", to.settings, "overrides a key of the configuration, such as id=2; repeatable")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  command
      .add_option("-D,--property", to.definitions,
                  "a system property of ZooKeeper; repeatable. Those in SERVER_JVMFLAGS and JVMFLAGS are read too")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false)
      ->needs(zoo_cfg);
  const auto adopt = [&to](const std::string& data_dir) {
    auto flags = actors::adopt_start_record(data_dir);
    (flags.is_zoo_cfg ? to.zoo_cfg : to.config_file) = flags.file;
    to.settings = std::move(flags.settings);
    to.definitions = std::move(flags.definitions);
    to.is_recorded = true;
  };
  command
      .add_option_function<std::string>(
          "--as-started", adopt,
          "uses the flags, environment and working directory of a node's last start in the foreground")
      ->type_name("DATA-DIR")
      ->excludes(config_file)
      ->excludes(zoo_cfg)
      ->excludes("--set");
}

zoo_cfg_result load_node_source(const node_source& source, node_actor_config& caf) {
  if (!source.zoo_cfg.empty()) return load_zoo_cfg(source.zoo_cfg, caf, source.settings, source.definitions);
  return {load_configuration(source.config_file, caf, source.settings), {}};
}

node_source with_service_settings(node_source source) {
  auto service = container_node_source();
  if (!service.has_file_of(source)) service = local_node_source();
  if (source.is_recorded || !service.has_file_of(source)) return source;
  auto inherited = service.settings;
  std::erase_if(inherited, [&](const std::string& setting) {
    const auto key = setting.substr(0, setting.find('=') + 1);
    return std::ranges::any_of(source.settings, [&](const std::string& own) { return own.starts_with(key); });
  });
  source.settings.insert(source.settings.begin(), inherited.begin(), inherited.end());
  source.definitions.insert(source.definitions.begin(), service.definitions.begin(), service.definitions.end());
  return source;
}

node_config config_of(const node_source& source) {
  node_actor_config caf;
  auto loaded = load_node_source(with_service_settings(with_migrated_configuration(source)), caf).loaded;
  const auto problems = joined(loaded.errors, "\n");
  if (!problems.empty()) throw usage_error(problems);
  const auto sets_id = [](const std::string& setting) { return setting.starts_with("id="); };
  if (const auto id = id_of_running_node(loaded.config);
      id != loaded.config.id && std::ranges::none_of(source.settings, sets_id)) {
    auto own = source;
    own.settings.push_back("id=" + std::to_string(id));
    return config_of(own);
  }
  kerberos::use_configuration(loaded.config.kerberos_config);
  return std::move(loaded.config);
}

}  // namespace troupe::tools
