#include "tools/migration/machine/inspect_server.hpp"

#include <algorithm>
#include <fstream>
#include <thread>

#include "base/clock.hpp"
#include "base/text.hpp"
#include "client/zkclient/four_letter_words.hpp"
#include "server/check/own_ports.hpp"
#include "server/node/container.hpp"
#include "tools/migration/machine/records.hpp"
#include "tools/migration/machine/systemd.hpp"
#include "tools/migration/stopped_servers.hpp"

namespace troupe::migration {

namespace {

constexpr int probe_timeout_ms = 2000;

std::filesystem::path folder_of_process(pid_t id) { return "/proc/" + std::to_string(id); }

pid_t process_of(const zookeeper_server& server) {
  return parse_integer<pid_t>(find_server_process(server.directories.front() / "version-2")).value_or(0);
}

std::string variable_of_process(pid_t id, const std::string& name) {
  std::ifstream variables(folder_of_process(id) / "environ", std::ios::binary);
  for (std::string entry; std::getline(variables, entry, '\0');)
    if (entry.starts_with(name + "=")) return entry.substr(name.size() + 1);
  return {};
}

constexpr std::string_view argument_file_prefix = "@";
constexpr std::string_view options_file_prefix = "-XX:VMOptionsFile=";

/// Replaces each argument that begins with `prefix` by the arguments in the file that it names.
std::vector<std::string> with_files_expanded(const std::vector<std::string>& arguments, std::string_view prefix,
                                             const std::filesystem::path& working_dir) {
  std::vector<std::string> expanded;
  for (const auto& argument : arguments) {
    if (!argument.starts_with(prefix)) {
      expanded.push_back(argument);
      continue;
    }
    const auto file = read_configuration_file(working_dir / argument.substr(prefix.size()));
    if (!file.error.empty())
      throw refused(file.error + ". ZooKeeper was started with " + argument +
                    ", so the node could lose settings; put that file back, or restart ZooKeeper without it");
    const auto inside = split_jvm_arguments(file.text, prefix == argument_file_prefix);
    expanded.insert(expanded.end(), inside.begin(), inside.end());
  }
  return expanded;
}

/// In the order in which the JVM applies them. Only the launcher expands an @FILE, and it reads two of the four sources.
jvm_flags flags_of_process(pid_t id) {
  std::error_code hidden;
  const auto working_dir = std::filesystem::read_symlink(folder_of_process(id) / "cwd", hidden);
  jvm_flags flags;
  const auto in_variable = [id](const char* name) { return split_jvm_arguments(variable_of_process(id, name)); };
  const auto add = [&](const std::vector<std::string>& arguments) {
    for (const auto& argument : with_files_expanded(arguments, options_file_prefix, working_dir))
      flags.add_argument(argument);
  };
  add(in_variable("JAVA_TOOL_OPTIONS"));
  add(with_files_expanded(in_variable("JDK_JAVA_OPTIONS"), argument_file_prefix, working_dir));
  add(with_files_expanded(actors::arguments_of_process(id), argument_file_prefix, working_dir));
  add(in_variable("_JAVA_OPTIONS"));
  // A relative path begins at the server's working directory, and not at the operator's.
  for (auto& [name, value] : flags.properties) {
    const bool names_file = name.starts_with("java.security.") || name.ends_with(".location") || name.ends_with("Path");
    if (names_file && std::filesystem::is_regular_file(working_dir / value, hidden))
      value = (working_dir / value).string();
  }
  return flags;
}

/// A program in the server's cgroup that neither starts the server nor passes on its output. Empty if there is none.
std::string other_program_beside(pid_t server) {
  const std::set<std::string> helpers{"sh",    "bash",  "dash", "busybox", "su",  "sudo",       "runuser", "timeout",
                                      "flock", "sleep", "tee",  "logger",  "cat", "rotatelogs", "tail"};
  const auto groups = read_configuration_file(folder_of_process(server) / "cgroup").text;
  for (const auto& process : std::filesystem::directory_iterator("/proc")) {
    const auto id = parse_integer<pid_t>(process.path().filename().string());
    if (!id || *id == server || read_configuration_file(process.path() / "cgroup").text != groups) continue;
    std::error_code has_ended;
    const auto program = std::filesystem::read_symlink(process.path() / "exe", has_ended).filename().string();
    // The link of a program that an update has replaced ends with " (deleted)".
    if (!has_ended && !helpers.contains(program.substr(0, program.find(' '))))
      return program + " (process " + std::to_string(*id) + ")";
  }
  return {};
}

/// Empty if the process belongs to no service.
std::string service_of_process(pid_t id) {
  std::string name;
  std::ifstream groups(folder_of_process(id) / "cgroup");
  for (std::string line; std::getline(groups, line);)
    if (line.ends_with(".service")) name = std::filesystem::path(line).filename().string();
  return name;
}

/// systemd goes on stopping ZooKeeper after an earlier run was interrupted. The record of that run must not be replaced by what a
/// half-stopped server shows.
void await_pending_stop(const std::string& unit) {
  const auto deadline_ms = steady_clock_ms() + 120'000;
  while (!unit.empty() && show_unit(unit, "ActiveState")["ActiveState"] == "deactivating") {
    if (steady_clock_ms() > deadline_ms)
      throw refused("systemd is still stopping " + unit + "; run this command again once that unit has stopped");
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

void inspect_unit(zookeeper_server& server) {
  const auto name = service_of_process(server.process);
  const auto* wanted =
      "Id,Description,User,Environment,EnvironmentFiles,ExecStart,FragmentPath,DropInPaths,InvocationID";
  auto unit = name.empty() ? unit_properties() : show_unit(name, wanted);
  // A general service, such as cron or a supervisor, does not mention ZooKeeper, and must not be disabled.
  const auto text = lower_case(joined(unit, " ", [](const auto& property) { return property.second; }));
  if (unit["InvocationID"].empty() ||
      (text.find("zookeeper") == std::string::npos && text.find("zk") == std::string::npos)) {
    server.unit_problem = "no unit of its own has started it";
    return;
  }
  server.unit = {unit["Id"]};
  server.seen->invocation = unit["InvocationID"];
  if (const auto other = other_program_beside(server.process); !other.empty())
    server.unit_problem = name + " also runs " + other;
}

/// Without a journal, a start looks like an election or a new snapshot. The migration of other machines causes elections, so the
/// first hour after the record does not count.
bool was_started_since(const zookeeper_server& server, const server_record& record) {
  const auto& recorded = record.seen.invocation;
  if (const auto last = recorded.empty() ? "" : last_invocation_of(record.unit.name); !last.empty())
    return last != recorded;
  std::error_code is_fenced;
  const std::filesystem::directory_iterator files(server.directories.front() / "version-2", is_fenced);
  return std::any_of(files, {}, [&](const std::filesystem::directory_entry& file) {
    return !file.path().filename().string().starts_with("log.") &&
           file.last_write_time() > record.written_at + std::chrono::hours(1);
  });
}

void take_record(zookeeper_server& server, bool has_service) {
  const auto record = read_server_record(server.directories.front(), has_service, server.record_problem);
  if (!record) return;
  server.unit = record->unit;
  if (was_started_since(server, *record))
    server.record_problem = "the record of the dry run is outdated: ZooKeeper may have been started again since";
  else
    server.seen = record->seen;
}

}  // namespace

void inspect_server(zookeeper_server& server, bool has_service) {
  await_pending_stop(service_of_process(process_of(server)));
  server.process = process_of(server);
  if (server.process != 0) {
    server.seen = {flags_of_process(server.process), actors::held_ports::of_process(server.process).known()};
    inspect_unit(server);
  } else {
    take_record(server, has_service);
  }
  server.unit = as_installed_now(server.unit);
}

std::map<node_id, voter_state> probe_other_voters(const zookeeper_server& server) {
  const auto config = load_zoo_cfg_ensemble(server.zoo_cfg).loaded.config;
  std::map<node_id, voter_state> states;
  for (const auto& one : config.members) {
    if (one.observer || one.id == config.id) continue;
    states[one.id] = runs_zookeeper(one)                                            ? voter_state::zookeeper
                     : zkclient::accepts_connections(one.address, probe_timeout_ms) ? voter_state::node
                                                                                    : voter_state::down;
  }
  return states;
}

bool runs_zookeeper(const member_config& member) {
  return member.election_port != 0 &&
         zkclient::accepts_connections({member.address.host, member.election_port}, probe_timeout_ms);
}

void await_server_exit(const zookeeper_server& server) {
  const auto deadline_ms = steady_clock_ms() + 60'000;
  while (const auto process = process_of(server)) {
    if (steady_clock_ms() > deadline_ms)
      throw std::runtime_error(server.unit.name + " is stopped, but ZooKeeper's process " + std::to_string(process) +
                               " still runs; end that process");
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

}  // namespace troupe::migration
