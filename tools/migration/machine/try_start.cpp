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

/// Runs as the service's user.
configuration_result load_planned_node(const migration_plan& plan, const file_lookups& files,
                                       const std::filesystem::path& trial) {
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
  // An existing directory gets another owner or other data before the start, so its present state proves nothing.
  if (::access(placed.data_dir.c_str(), F_OK) == 0) loaded.config.data_dir = trial / "data.trial";
  return loaded;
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
  const auto& service = *in.machine.service;
  const auto zookeeper = in.machine.zookeeper.process;
  const trial_directory trial(service.user);
  // Once ZooKeeper is stopped, waiting for peers or for a repository would prolong the outage.
  auto result = actors::check_restart([&] { return load_planned_node(plan, in.files, trial.path); },
                                      {.user = service.user,
                                       .sandbox = service.sandbox,
                                       .creates_data_dir = true,
                                       .replaced_server = zookeeper != 0 ? zookeeper : service.process,
                                       .asks_peers = zookeeper != 0,
                                       .checks_repository = zookeeper != 0 && !plan.config.backup.in_s3()});
  // ZooKeeper's leader listens at the peer port too, but its refusal says nothing about the node that will replace it.
  std::erase_if(result.refusals, [&](const auto& refusal) { return is_zookeeper_peer(plan.config, refusal.peer); });
  return result;
}

}  // namespace troupe::migration
