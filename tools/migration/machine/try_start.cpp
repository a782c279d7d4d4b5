#include "tools/migration/machine/try_start.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <system_error>

#include "persistence/store/file_io.hpp"
#include "persistence/store/new_file.hpp"
#include "server/check/own_certificate.hpp"
#include "server/check/own_files.hpp"
#include "server/check/service_check.hpp"
#include "server/config/configuration_value.hpp"
#include "server/config/open_doors.hpp"
#include "server/config/service_paths.hpp"
#include "tools/migration/machine/inspect_server.hpp"

namespace troupe::migration {

namespace {

/// A private directory of the service's user, for the copies that the check reads.
struct trial_directory {
  explicit trial_directory(actors::service_user user) : owner(std::move(user)) {
    const actors::acting_as acting(owner);
    std::string name = "/tmp/troupe-migrate-XXXXXX";
    if (::mkdtemp(name.data()) == nullptr) persistence::fail_file(name, "create", errno);
    path = name;
  }
  ~trial_directory() {
    const actors::acting_as acting(owner);
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
  trial_directory(const trial_directory&) = delete;
  trial_directory& operator=(const trial_directory&) = delete;

  actors::service_user owner;
  std::filesystem::path path;
};

/// Writes the copies, and returns the errors that the restart check would not find.
std::vector<std::string> prepare_trial(const migration_plan& plan, const file_lookups& files,
                                       const trial_directory& directory) {
  const actors::acting_as acting(directory.owner);
  const auto& trial = directory.path;
  const auto& copies = plan.service->copies;
  for (const auto& [file, text] : copies.contents_in(trial)) {
    persistence::new_file copy(file);
    copy.write(text);
    copy.finish();
  }
  auto loaded = copies.applied_to(plan.service->draft, trial).load();
  for (const auto& keytab : files.keytabs_of(loaded.config))
    if (copies.names().contains(keytab))
      loaded.errors.push_back(keytab.string() +
                              ": must be copied, but the JAAS file builds its path from parts; write the full path "
                              "there");
  const auto& placed = plan.placement;
  std::vector<std::filesystem::path> entered{service_paths::configuration_dir, placed.data_dir.parent_path()};
  if (!placed.log_link.empty()) entered.push_back(placed.log_link.parent_path());
  for (const auto& directory : entered) {
    const int code = ::access(directory.c_str(), X_OK) == 0 ? 0 : errno;
    if (code == 0 || code == ENOENT) continue;
    loaded.errors.push_back(directory.string() + ": " + std::generic_category().message(code) +
                            "; give that user access to it and to its parents");
  }
  return loaded.errors;
}

actors::check_result check_planned_node(const migration_plan& plan, const plan_input& in,
                                        const trial_directory& trial) {
  const auto& service = *in.machine.service;
  auto draft = plan.service->copies.applied_to(plan.service->draft, trial.path);
  // An existing directory gets another owner or other data before the start, so its present state proves nothing.
  if (std::filesystem::exists(plan.placement.data_dir))
    draft.values["data-dir"] = troupe::quoted((trial.path / "data.trial").string());
  const auto zookeeper = in.machine.zookeeper.process;
  const auto replaced = zookeeper != 0 ? zookeeper : service.process;
  // Once ZooKeeper is stopped, waiting for peers or for a repository would prolong the outage.
  actors::check_request request{.node_conf = draft.text(),
                                .creates_data_dir = true,
                                .replaces_server = replaced != 0,
                                .asks_peers = zookeeper != 0,
                                .checks_repository = zookeeper != 0 && plan.config.backup.on()};
  // Only root can see the sockets of another user's process.
  if (replaced != 0) request.held_ports = actors::held_ports::of_process(replaced).known();
  constexpr int timeout_s = 60;
  if (service.is_startable) return actors::check_as_service(request, {{trial.path, trial.path, true}}, timeout_s);
  const actors::acting_as acting(service.user);
  return actors::check_restart([&] { return draft.load(); }, request.options());
}

bool is_zookeeper_peer(const node_config& config, node_id id) {
  const auto member = std::ranges::find(config.members, id, &member_config::id);
  return member != config.members.end() && runs_zookeeper(*member);
}

}  // namespace

actors::check_result try_start(const migration_plan& plan, const plan_input& in) {
  // This check comes first, because its messages name the original files and not their temporary copies.
  if (auto errors = actors::unusable_files(plan.config); !errors.empty()) return {.errors = std::move(errors)};
  if (!plan.service)
    return {.errors = open_doors(plan.config), .certificate_warnings = actors::predicted_refusals(plan.config)};
  const trial_directory trial(in.machine.service->user);
  if (auto errors = prepare_trial(plan, in.files, trial); !errors.empty()) return {.errors = std::move(errors)};
  auto result = check_planned_node(plan, in, trial);
  // ZooKeeper's leader listens at the peer port too, but its refusal says nothing about the node that will replace it.
  std::erase_if(result.refusals, [&](const auto& refusal) { return is_zookeeper_peer(plan.config, refusal.peer); });
  return result;
}

}  // namespace troupe::migration
