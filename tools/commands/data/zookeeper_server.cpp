#include "tools/commands/data/zookeeper_server.hpp"

#include <algorithm>
#include <array>
#include <fstream>
#include <sstream>

#include "actors/config/configuration_source.hpp"
#include "actors/config/service_paths.hpp"
#include "actors/config/zoo_cfg.hpp"
#include "actors/node/container.hpp"
#include "base/java_properties.hpp"
#include "base/text.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/data/migration_record.hpp"
#include "tools/migration/stopped_servers.hpp"

namespace troupe::tools {

namespace {

std::set<std::uint16_t> listening_ports_of(const std::filesystem::path& process) {
  std::set<std::string> sockets;
  std::error_code failed;
  std::error_code closed;
  for (std::filesystem::directory_iterator at(process / "fd", failed), end; !failed && at != end; at.increment(failed))
    sockets.insert(std::filesystem::read_symlink(at->path(), closed).string());
  std::set<std::uint16_t> ports;
  for (const auto* table : {"net/tcp", "net/tcp6"}) {
    std::ifstream lines(process / table);
    for (std::string line; std::getline(lines, line);) {
      std::istringstream words(line);
      std::array<std::string, 10> columns;
      for (auto& column : columns) words >> column;
      const auto& address = columns[1];
      const bool is_listening = columns[3] == "0A";
      if (!is_listening || !sockets.contains("socket:[" + columns[9] + "]")) continue;
      if (const auto port = parse_integer<std::uint16_t>(address.substr(address.find(':') + 1), 16))
        ports.insert(*port);
    }
  }
  return ports;
}

std::string variable_of_process(const std::filesystem::path& process, const std::string& name) {
  std::ifstream variables(process / "environ", std::ios::binary);
  for (std::string entry; std::getline(variables, entry, '\0');)
    if (entry.starts_with(name + "=")) return entry.substr(name.size() + 1);
  return {};
}

/// In the order in which the JVM applies them.
jvm_flags flags_of_process(const std::string& pid) {
  const std::filesystem::path process = "/proc/" + pid;
  jvm_flags flags;
  flags.add_text(variable_of_process(process, "JAVA_TOOL_OPTIONS"));
  flags.add_text(variable_of_process(process, "JDK_JAVA_OPTIONS"));
  for (const auto& argument : actors::arguments_of_process(std::stoi(pid))) {
    if (argument.starts_with('@'))
      flags.add_text(read_configuration_file(process / "cwd" / argument.substr(1)).text);
    else
      flags.add_argument(argument);
  }
  flags.add_text(variable_of_process(process, "_JAVA_OPTIONS"));
  return flags;
}

/// Empty if the process belongs to a general service, such as cron or a supervisor, which the operator must not mask.
std::string unit_of_process(const std::string& pid) {
  std::ifstream groups("/proc/" + pid + "/cgroup");
  for (std::string line; std::getline(groups, line);) {
    if (!line.ends_with(".service")) continue;
    auto unit = std::filesystem::path(line).filename().string();
    const auto text = lower_case(unit + unit_files().text_of(unit));
    if (text.find("zookeeper") != std::string::npos || text.find("zk") != std::string::npos) return unit;
  }
  return {};
}

/// NAME=VALUE, or only NAME for a computed value.
std::vector<std::string> flag_lines(const jvm_flags& flags) {
  std::vector<std::string> lines(flags.computed.begin(), flags.computed.end());
  for (const auto& [name, value] : flags.properties) lines.push_back(name + "=" + value);
  return lines;
}

/// A file may have a line that ZooKeeper never used, so such a property counts only if the process or the operator has it.
bool widens_access(const std::string& name, const std::string& value) {
  const auto has = [&](const char* part) { return name.find(part) != std::string::npos; };
  const auto lower = lower_case(value);
  if (!affects_node(name)) return false;
  if (has("superUser") || has("superDigest") || has("4lw.commands")) return true;
  if (has("skipACL")) return lower == "yes";
  if (has("clientAuth")) return lower != "need";
  if (has("hostnameVerification")) return lower != "true";
  return lower == "true" && (has("ortUnification") || has("allowSaslFailedClients") || has("admin.enableServer"));
}

/// The flags that the process had, with the edits that the unit and the scripts have got since.
jvm_flags with_later_edits(record_lines& seen, const jvm_flags& in_files) {
  jvm_flags flags;
  for (const auto& line : seen["property"]) flags.add_argument("-D" + line);
  flags.agents = in_files.agents;
  flags.agents.insert(seen["agent"].begin(), seen["agent"].end());
  const auto& before = seen["property-in-files"];
  const auto now = flag_lines(in_files);
  for (const auto& line : before)
    if (std::ranges::count(now, line) == 0) flags.properties.erase(split_definition(line).key);
  for (const auto& line : now) {
    if (std::ranges::count(before, line) != 0) continue;
    const auto edited = split_definition(line);
    if (in_files.computed.contains(line) || widens_access(edited.key, edited.value))
      flags.computed.insert(edited.key);
    else
      flags.add_argument("-D" + line);
  }
  return flags;
}

}  // namespace

void zookeeper_server::inspect() {
  const unit_files units;
  unit = units.unit_of(zoo_cfg.empty() ? "/" : zoo_cfg);
  if (const auto pid = migration::find_server_process(directories.front() / "version-2"); !pid.empty()) {
    is_running = true;
    if (auto own = unit_of_process(pid); !own.empty()) unit = std::move(own);
    flags = flags_of_process(pid);
    ports = listening_ports_of("/proc/" + pid);
    return;
  }
  auto seen = read_record_lines(service_paths::observed_server);
  const bool was_seen = seen["data-dir"] == std::vector{directories.front().string()} && !seen["unit"].empty();
  if (was_seen) unit = seen["unit"].front();
  flags = units.flags_of(unit, zoo_cfg);
  if (!was_seen) return;
  flags = with_later_edits(seen, flags);
  for (const auto& text : seen["port"])
    if (const auto port = parse_integer<std::uint16_t>(text)) ports.insert(*port);
}

void zookeeper_server::remember() const {
  record_lines seen{{"data-dir", {directories.front().string()}},
                    {"unit", {unit}},
                    {"property", flag_lines(flags)},
                    {"property-in-files", flag_lines(unit_files().flags_of(unit, zoo_cfg))}};
  seen["agent"].assign(flags.agents.begin(), flags.agents.end());
  for (const auto port : ports) seen["port"].push_back(std::to_string(port));
  std::filesystem::create_directories(std::filesystem::path(service_paths::observed_server).parent_path());
  write_record_lines(service_paths::observed_server, seen);
}

std::vector<std::string> zookeeper_server::definitions_with(const std::vector<std::string>& given) const {
  const auto overrides = with_environment_definitions(given);
  auto unknown = flags.computed;
  std::erase_if(unknown, [](const std::string& name) { return !affects_node(name); });
  for (const auto& definition : overrides) unknown.erase(split_definition(definition).key);
  if (!unknown.empty())
    throw usage_error("the unit or the start scripts of ZooKeeper set " + joined(unknown, ", ") +
                      ", but the value that ZooKeeper has used is unknown. Give it with -DNAME=VALUE, or run this "
                      "command with --dry-run while ZooKeeper runs");
  std::vector<std::string> all;
  all.reserve(flags.properties.size() + overrides.size());
  for (const auto& [name, value] : flags.properties) {
    const auto prefix = name + "=";
    const auto sets_it = [&](const std::string& definition) { return definition.starts_with(prefix); };
    if (!ports.empty() || !widens_access(name, value))
      all.push_back(prefix + value);
    else if (std::ranges::none_of(overrides, sets_it))
      complain(name +
               " is not applied. It widens access, and ZooKeeper may not have used it. "
               "To apply it, give it with -D");
  }
  all.insert(all.end(), overrides.begin(), overrides.end());
  return all;
}

}  // namespace troupe::tools
