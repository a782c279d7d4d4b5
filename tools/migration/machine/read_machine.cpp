#include "tools/migration/machine/read_machine.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "base/text.hpp"
#include "persistence/directory/pause.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/store/disk_space.hpp"
#include "persistence/store/moving.hpp"
#include "server/check/service_check.hpp"
#include "server/config/credentials.hpp"
#include "server/config/options_file.hpp"
#include "server/config/secret_files.hpp"
#include "server/config/service_paths.hpp"
#include "tools/migration/machine/inspect_server.hpp"
#include "tools/migration/machine/records.hpp"
#include "tools/migration/machine/systemd.hpp"

namespace troupe::migration {

namespace {

bool holds_node(const std::filesystem::path& directory) {
  return std::filesystem::is_directory(directory) && persistence::read_directory(directory).has_files_of_a_node();
}

node_config config_of_service(const service_flags& flags) {
  node_actor_config caf;
  if (flags.zoo_cfg.empty()) return load_configuration(flags.config_file, caf, flags.settings).config;
  return load_zoo_cfg(flags.zoo_cfg, caf, flags.settings, flags.definitions).loaded.config;
}

service_mounts mounts_of_service() {
  constexpr int timeout_s = 60;
  const auto result =
      actors::run_as_service({.program = "/bin/cat", .arguments = {"/proc/self/mountinfo"}, .timeout_s = timeout_s});
  if (!result) throw refused(actors::check_timeout_text(timeout_s));
  if (result->exit_code != 0) throw refused("cannot read the mounts of troupe.service: " + result->errors);
  std::istringstream table(result->output);
  return {read_mounts(), parse_mounts(table)};
}

/// Nothing if the package is not installed.
std::optional<packaged_service> find_service(const service_flags& flags) {
  const auto user = actors::find_user("troupe");
  if (!user || !std::filesystem::exists("/usr/lib/systemd/system/troupe.service")) return {};
  if (::geteuid() != 0)
    throw refused("migrate in: run this command as root, so that it can set up the service, or add --no-service");
  if (const auto danger = danger_of_release_0_8(flags.zoo_cfg); !danger.empty()) throw refused(danger);
  auto unit = show_unit("troupe.service", "LoadState,ActiveState,MainPID");
  const auto config = flags.config_file.empty() && flags.zoo_cfg.empty() ? node_config() : config_of_service(flags);
  return packaged_service{.user = *user,
                          .sandbox = unit["LoadState"] == "loaded" ? mounts_of_service() : service_mounts(),
                          .flags = flags,
                          .data_dir = config.data_dir,
                          .bootstraps = config.auto_bootstrap,
                          .is_startable = unit["LoadState"] == "loaded",
                          .is_started = unit["ActiveState"] == "active" || unit["ActiveState"] == "activating",
                          .process = parse_integer<pid_t>(unit["MainPID"]).value_or(0),
                          .record = read_migration_record()};
}

/// On a migrated machine the file may have gone with ZooKeeper's package.
zookeeper_server find_zookeeper(const std::filesystem::path& given, const std::optional<packaged_service>& service) {
  const auto file = std::filesystem::absolute(given).lexically_normal();
  if (service && service->record && !std::filesystem::exists(file) && file == service->record->zoo_cfg)
    return {service->record->zoo_cfg, service->record->directories};
  const auto found = load_zoo_cfg_ensemble(given);
  // Options may cure the other errors.
  if (found.directories.empty()) throw refused(joined(found.loaded.errors, "\n"));
  return {file, found.directories};
}

/// The node would read these variables of the service together with a zoo.cfg, but not with a node.conf.
std::vector<std::string> definitions_of_service() {
  jvm_flags flags;
  for (auto& variable : service_variables(read_configuration_file(service_paths::options_file).text)) {
    const auto& name = variable.name;
    if (!(name.ends_with("JVMFLAGS") || name.ends_with("_OPTIONS")) || name == "TROUPE_OPTIONS") continue;
    // systemd expands nothing in this file.
    std::erase_if(variable.value, [](char letter) { return letter == '"' || letter == '\''; });
    for (const auto& word : words_of(variable.value)) flags.add_argument(word);
  }
  std::vector<std::string> all;
  all.reserve(flags.properties.size());
  for (const auto& [name, value] : flags.properties) all.push_back(name + "=" + value);
  return all;
}

/// `beside`: the entry `troupe` in ZooKeeper's dataDir.
std::filesystem::path present_dir_of_service(const packaged_service& service, const std::filesystem::path& beside) {
  if (service.record && !service.data_dir.empty()) return service.data_dir;
  // ZooKeeper's user can create this link, and must not choose a folder that root then gives to the service.
  struct stat target{};
  const bool is_of_service = ::stat(beside.c_str(), &target) == 0 && target.st_uid == service.user.id;
  if (std::filesystem::is_symlink(beside) && (holds_node(beside) || is_of_service)) return without_links(beside);
  if (holds_node(beside)) return beside;
  try {
    persistence::require_foundable(service_paths::home);
    return service_paths::home;
  } catch (const persistence::storage_error&) {
    return service_paths::inner_data_dir;  // Something else is in the service's own directory.
  }
}

std::filesystem::path present_dir_of_own_node(const service_flags& flags, const std::filesystem::path& beside) {
  if (std::filesystem::is_symlink(beside)) return without_links(beside);
  if (!std::filesystem::is_regular_file(beside)) return beside;
  if (flags.config_file == service_paths::node_conf) return config_of_service(flags).data_dir;
  throw refused(beside.string() +
                ": says that Troupe's service has replaced this server, but its configuration cannot be read. Run "
                "this command as root. If the package is purged, delete that file");
}

bool is_closed_to_others(const std::filesystem::path& path) {
  using std::filesystem::perms;
  const auto permits = [](const std::filesystem::path& one, perms wanted) {
    std::error_code missing;
    return (std::filesystem::status(one, missing).permissions() & wanted) != perms::none;
  };
  for (auto folder = path.parent_path(); folder.has_relative_path(); folder = folder.parent_path())
    if (!permits(folder, perms::others_exec)) return true;
  return !permits(path, perms::others_read);
}

}  // namespace

machine_facts read_machine(const way_in_request& request, const service_flags& flags, bool uses_service) {
  machine_facts machine;
  if (uses_service) machine.service = find_service(flags);
  auto& server = machine.zookeeper = find_zookeeper(request.zoo_cfg, machine.service);
  if (machine.service && machine.service->record)
    server.unit = machine.service->record->unit;
  else
    server.unit.name = unit_files().unit_of(server.zoo_cfg);
  inspect_server(server, machine.service.has_value());
  machine.inherited_definitions =
      with_environment_definitions(machine.service ? definitions_of_service() : std::vector<std::string>());
  const auto beside = server.directories.front() / "troupe";
  if (!machine.service) {
    machine.present_dir = request.data_dir.empty() ? present_dir_of_own_node(flags, beside) : request.data_dir;
    return machine;
  }
  machine.is_zoo_cfg_gone = !std::filesystem::exists(server.zoo_cfg);
  machine.present_dir = present_dir_of_service(*machine.service, beside);
  machine.node_runs =
      persistence::is_used_by_node(machine.present_dir) || persistence::is_used_by_node(service_paths::home);
  return machine;
}

bool is_unused_folder(const std::filesystem::path& folder) {
  std::error_code failed;
  const std::filesystem::directory_iterator entries(folder, failed);
  if (failed) return failed == std::errc::no_such_file_or_directory;
  return std::all_of(entries, {}, [](const auto& entry) { return entry.path().filename() == "lost+found"; });
}

// Without the service the node usually runs as ZooKeeper's user, so the owner of a folder says nothing.
local_lookups::local_lookups(const machine_facts& machine)
    : user_(machine.service ? std::optional(machine.service->user) : std::nullopt),
      folders_(machine.zookeeper.zoo_cfg, machine.zookeeper.directories,
               user_ ? std::optional(user_->id) : std::nullopt, mounts_) {}

path_facts local_lookups::look_at(const std::filesystem::path& path) const {
  if (path.empty()) return {};
  std::error_code missing;
  const auto resolved = without_links(path);
  const bool is_directory = std::filesystem::is_directory(path, missing);
  return {.resolved = resolved,
          .zookeeper_folder = folders_.containing(path),
          .mount = mount_of(resolved, mounts_),
          .is_link = std::filesystem::is_symlink(path, missing),
          .is_directory = is_directory,
          .is_unused = is_unused_folder(path),
          .is_own_disk = is_directory && path.filename() == "log" && persistence::stays_in_place(path),
          .is_private = is_closed_to_others(resolved)};
}

bool local_lookups::has_node_files(const std::filesystem::path& directory) const { return holds_node(directory); }

std::uint64_t local_lookups::used_bytes(const std::filesystem::path& directory) const {
  std::uint64_t bytes = 0;
  std::error_code missing;
  // A running node may delete a file meanwhile.
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory, missing))
    if (const auto size = entry.file_size(missing); !missing && !entry.is_symlink()) bytes += size;
  return bytes;
}

std::uint64_t local_lookups::free_bytes(const std::filesystem::path& directory) const {
  auto existing = directory;
  while (!std::filesystem::exists(existing)) existing = existing.parent_path();
  return persistence::measure_volume(existing).free_bytes;
}

configuration_bytes local_lookups::read(const std::filesystem::path& file) const { return read_copied_file(file); }

bool local_lookups::can_service_read(const std::filesystem::path& file) const {
  const actors::acting_as acting(*user_);
  return ::access(file.c_str(), R_OK) == 0;
}

zoo_cfg_result local_lookups::translate(const std::filesystem::path& zoo_cfg, const std::vector<std::string>& settings,
                                        const std::vector<std::string>& definitions) const {
  node_actor_config caf;
  return load_zoo_cfg(zoo_cfg, caf, settings, definitions);
}

std::set<std::filesystem::path> local_lookups::exposed_secrets(const node_config& config) const {
  return exposed_secret_paths(config);
}

std::vector<std::filesystem::path> local_lookups::keytabs_of(const node_config& config) const try {
  std::vector files{sasl_credentials_of(config).keytab, peer_credentials_of(config).keytab};
  std::erase(files, std::filesystem::path());
  return files;
} catch (const std::runtime_error&) {
  return {};  // The restart check reports a JAAS file that cannot be used.
}

}  // namespace troupe::migration
