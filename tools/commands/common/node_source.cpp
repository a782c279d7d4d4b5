#include "tools/commands/common/node_source.hpp"

#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <utility>

#include "actors/kerberos/environment.hpp"
#include "actors/node/start_record.hpp"
#include "base/text.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

namespace {

/// The value of TROUPE_OPTIONS, from which the systemd service takes its configuration file.
std::string service_options() {
  if (const char* options = std::getenv("TROUPE_OPTIONS")) return options;
  std::string options = "--config-file=/etc/troupe/node.conf";
  std::ifstream defaults("/etc/default/troupe");
  for (std::string line; std::getline(defaults, line);)
    if (line.starts_with("TROUPE_OPTIONS=")) options = line.substr(line.find('=') + 1);
  return options;
}

}  // namespace

node_source local_node_source() {
  auto options = service_options();
  std::erase_if(options, [](char c) { return c == '"' || c == '\''; });
  node_source found;
  std::istringstream words(options);
  for (std::string word; words >> word;) {
    const auto flag = word.substr(0, word.find('='));
    if (flag != "--config-file" && flag != "--zoo-cfg" && flag != "--set") continue;
    std::string value;
    if (flag == word)
      words >> value;
    else
      value = word.substr(flag.size() + 1);
    if (flag == "--config-file") found.config_file = value;
    if (flag == "--zoo-cfg") found.zoo_cfg = value;
    if (flag == "--set") found.settings.push_back(value);
  }
  return ::access(found.file().c_str(), R_OK) == 0 ? found : node_source{};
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

node_config config_of(const node_source& source) {
  node_actor_config caf;
  auto loaded = load_node_source(source, caf).loaded;
  const auto problems = joined(loaded.errors, "\n");
  if (!problems.empty()) throw usage_error(problems);
  kerberos::use_configuration(loaded.config.kerberos_config);
  return std::move(loaded.config);
}

}  // namespace troupe::tools
