/// `troupe status`: one line for each node of an ensemble directory.

#include <CLI/CLI.hpp>
#include <cinttypes>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/hex.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common_options.hpp"
#include "tools/commands/ensemble_directory.hpp"
#include "tools/commands/probe.hpp"

namespace troupe::tools {

namespace {

std::string age_text(std::int64_t ms) {
  const auto minutes = ms / 60'000;
  if (minutes < 120) return std::to_string(minutes) + " min ago";
  if (minutes < 2 * 24 * 60) return std::to_string(minutes / 60) + " h ago";
  return std::to_string(minutes / (24 * 60)) + " days ago";
}

void print_backups(const node_report& from) {
  const auto taken = *from.backup_age_ms < 0 ? "none yet" : "the newest " + age_text(*from.backup_age_ms);
  const auto proven_ms = from.backup_proven_age_ms.value_or(-1);
  const auto proven = proven_ms < 0 ? "none proven to restore yet" : "proven to restore " + age_text(proven_ms);
  std::printf("backups: %s, %s\n", taken.c_str(), proven.c_str());
  if (from.backups_failing)
    std::printf("backups need attention: the repository is unavailable, or a restore test has failed\n");
  if (from.backup_late_ms)
    std::printf("backups are late: the transactions of the last %" PRId64 " s are not in the repository\n",
                *from.backup_late_ms / 1000);
}

int status_command(const std::filesystem::path& directory) {
  constexpr int timeout_ms = 1000;
  const ensemble nodes = read_ensemble(directory);
  std::vector<node_id> serving;
  bool led = false;
  std::optional<node_report> knows_backups;
  std::printf("%-9s %-21s %8s %-12s %6s %12s %9s  %s\n", "node", "client address", "pid", "role", "epoch", "zxid",
              "sessions", "level");
  for (const auto& n : nodes) {
    const auto address = endpoint{n.config.client_address, n.config.client_port}.text();
    const bool runs = n.state() == process_state::running;
    const auto pid = runs ? std::to_string(n.pid()) : "-";
    auto report = runs ? probe(n.config, timeout_ms) : std::nullopt;
    if (!report) {
      std::printf("%-9s %-21s %8s %-12s %6s %12s %9s  %s\n", n.name().c_str(), address.c_str(), pid.c_str(),
                  runs ? "not-serving" : "down", "-", "-", "-", "-");
      continue;
    }
    add_sessions(n.config, timeout_ms, *report);
    // Of release 0.2, only the node that takes the backups knows that they are late.
    const bool known_to_be_late = knows_backups && knows_backups->backup_late_ms;
    if (report->backup_age_ms && !known_to_be_late) knows_backups = report;
    serving.push_back(n.config.id);
    led = led || report->mode == "leader" || report->mode == "standalone";
    std::printf("%-9s %-21s %8s %-12s %6" PRIu32 " %12s %9s  %s\n", n.name().c_str(), address.c_str(), pid.c_str(),
                report->mode.c_str(), report->epoch, to_hex(report->zxid).c_str(),
                report->sessions ? std::to_string(*report->sessions).c_str() : "-", report->level.c_str());
  }
  if (knows_backups) print_backups(*knows_backups);
  return std::fflush(stdout) == 0 && led && nodes.front().config.membership().quorum(serving) ? 0 : 1;
}

}  // namespace

run_command add_status(CLI::App& app) {
  auto directory = std::make_shared<std::filesystem::path>();
  auto* command = app.add_subcommand("status",
                                     "Prints each node's role, epoch, zxid and sessions; exit code 1 unless\n"
                                     "a quorum serves.");
  add_ensemble_directory_option(*command, *directory);
  return [directory] { return status_command(std::filesystem::absolute(*directory).lexically_normal()); };
}

}  // namespace troupe::tools
