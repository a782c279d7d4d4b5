#include "actors/backup/last_archiving.hpp"

#include <spdlog/spdlog.h>

#include <chrono>
#include <optional>
#include <stdexcept>
#include <thread>

#include "base/hex.hpp"
#include "persistence/backup/worker/after_stop.hpp"

namespace troupe::actors {

namespace {

/// Includes the wait for the previous backup process. Together with the wait for the end of the last one, it is below the 10 seconds
/// after which Docker kills a container.
constexpr std::chrono::seconds last_archiving_timeout{7};

backup::archive_state run_last_process(backup_process& process, const backup::work_order& order,
                                       std::chrono::milliseconds timeout) {
  auto state = order.known;
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (bool ended = false; !ended;) {
    if (std::chrono::steady_clock::now() > deadline) throw std::runtime_error("the repository is too slow");
    process.send(order);
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    ended = process.reap().has_value();
    for (const auto& report : process.receive()) {
      if (const auto* line = std::get_if<backup::notice>(&report))
        spdlog::warn("backup: " + line->text);
      else
        state = std::get<backup::archive_state>(report);
    }
  }
  return state;
}

}  // namespace

void archive_last_transactions(const backup_process_settings& settings, const backup_stats& stats, zxid_t applied,
                               std::int64_t started_ms) {
  const auto known = stats.get().archive;
  if (known.repository_id == 0 || applied <= known.archived) return;
  const auto order = backup::order_after_stop(known, applied, started_ms);
  std::optional<backup_process> process;  // The warning must not wait for the end of a process that hangs.
  try {
    const auto timeout = last_archiving_timeout - std::chrono::milliseconds(stats.exit_wait_ms);
    const auto state = run_last_process(process.emplace(settings), order, timeout);
    if (state.archived < applied) throw std::runtime_error("the recovery point is " + to_hex(state.archived));
    spdlog::info("backup: the transaction log is archived up to " + to_hex(state.archived));
  } catch (const std::exception& e) {
    spdlog::warn(
        fmt::format("backup: stopping before {} is archived: {}. Unless other nodes keep running, keep the data "
                    "directory or run `troupe backup now`",
                    to_hex(applied), e.what()));
  }
}

}  // namespace troupe::actors
