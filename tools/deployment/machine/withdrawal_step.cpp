#include "tools/deployment/machine/withdrawal_step.hpp"

#include <format>
#include <iostream>

#include "persistence/store/file_io.hpp"
#include "server/config/deployed_history.hpp"
#include "server/config/service_paths.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/machine/file_modes.hpp"
#include "tools/deployment/machine/machine_files.hpp"
#include "tools/deployment/machine/machine_service.hpp"
#include "tools/deployment/machine/step_watch.hpp"
#include "tools/deployment/machine/withdrawal_plan.hpp"

namespace troupe::tools::deployment {

namespace {

void write_withdrawal_file(const doors::deployed_history& own, gid_t group) {
  const std::filesystem::path folder = service_paths::configuration_dir;
  // The node must never find the file unreadable, so it gets its mode under another name.
  const auto fresh = std::string(withdrawal_file_name) + ".next";
  write_file(folder / fresh, withdrawal_file_text(own), secret_mode);
  file_modes(group, {}).set(folder, fresh);
  std::filesystem::rename(folder / fresh, folder / withdrawal_file_name);
  persistence::sync_directory(folder);
}

template <class Condition>
status::node_report await_own_report(int timeout_s, const Condition& holds) {
  std::optional<status::node_report> report;
  const auto obstacle = await_no_obstacle(std::int64_t{timeout_s} * 1000, [&] {
    report = report_of_service();
    const bool is_done = report && report->access && report->has_leader() && holds(*report);
    return is_done ? "" : "the ensemble has not stored the withdrawal";
  });
  if (obstacle.empty()) return std::move(report).value();
  throw std::runtime_error(std::format(
      "{} within {} seconds. The node of this machine needs a leader, and must not be waiting for a restart; `sudo "
      "troupe status` on that machine shows the details",
      obstacle, timeout_s));
}

}  // namespace

void record_undone_withdrawal(const std::string& entry, gid_t group) {
  auto own = read_deployed_history(service_paths::configuration_dir);
  own.undone = entry;
  write_withdrawal_file(own, group);
}

int finish_deployment(gid_t group, int timeout_s) {
  auto record = read_record(service_paths::configuration_dir);
  auto own = read_deployed_history(service_paths::configuration_dir);
  if (!record || own.entries.empty())
    throw usage_error("apply: this machine has no deployment to finish; install its files with --from first");
  const auto before = await_own_report(timeout_s, [](const auto&) { return true; });
  own.ended = ended_withdrawal(own, record->narrowed_after, before.access.value().withdrawal.entry);
  if (own.ended.empty()) {
    std::cout << "No deployment to this machine has withdrawn access.\n";
    return 0;
  }
  write_withdrawal_file(own, group);
  if (const auto watch = step_watch::reload(timeout_s); !watch.failure().empty())
    throw std::runtime_error(std::format("node {} {}{}", before.id, watch.failure(), watch.logged_errors()));
  const bool can_store = before.ensemble_level >= doors::withdrawal_level;
  if (can_store) {
    await_own_report(timeout_s, [&](const status::node_report& now) {
      const auto& stored = now.access.value().withdrawal.entry;
      return stored == own.ended || doors::precedes(own.entries, own.ended, stored);
    });
  }
  record->narrowed_after.clear();
  write_record(service_paths::configuration_dir, *record);
  if (can_store) {
    std::cout << "The ensemble has stored the withdrawal.\n";
    return 0;
  }
  std::cout << std::format(
      "The ensemble stores the withdrawal once it reaches feature level {}. Until then, a machine "
      "without these files admits the clients that they lock out.\n",
      doors::withdrawal_level);
  return exit_of_unstored_withdrawal;
}

}  // namespace troupe::tools::deployment
