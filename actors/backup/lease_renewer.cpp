#include "actors/backup/lease_renewer.hpp"

#include <chrono>
#include <optional>
#include <utility>

#include "base/clock.hpp"
#include "persistence/backup/lease.hpp"
#include "persistence/backup/repository_id.hpp"

namespace troupe::backup_service {

lease_renewer::lease_renewer(std::function<backup::store()> open, backup::node_files node,
                             std::int64_t archive_every_ms, std::function<void(const std::string&)> warn)
    : open_(std::move(open)),
      node_(std::move(node)),
      interval_ms_(backup::lease_renewal_interval_ms(archive_every_ms)),
      warn_(std::move(warn)),
      thread_([this](const std::stop_token& stop) { renew_until(stop); }) {}

void lease_renewer::set_repository(std::uint64_t id) {
  const std::lock_guard hold(mutex_);
  if (std::exchange(repository_id_, id) != id) changed_.notify_all();
}

void lease_renewer::renew_until(const std::stop_token& stop) {
  std::optional<backup::store> repository;
  bool failing = false;
  std::unique_lock hold(mutex_);
  while (changed_.wait(hold, stop, [this] { return repository_id_ != 0; }) && !stop.stop_requested()) {
    const auto id = repository_id_;
    hold.unlock();
    try {
      if (!repository) repository.emplace(open_());
      backup::require_repository_id(*repository, id);
      backup::renew_lease(*repository, node_, system_clock_ms(), interval_ms_);
      failing = false;
    } catch (const std::exception& e) {
      if (!std::exchange(failing, true))
        warn_(std::string("cannot renew the lease that keeps restore drills out of the repository: ") + e.what());
    }
    hold.lock();
    changed_.wait_for(hold, stop, std::chrono::milliseconds(interval_ms_), [] { return false; });
  }
}

}  // namespace troupe::backup_service
