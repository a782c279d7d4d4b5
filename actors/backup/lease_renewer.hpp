#pragma once
/// Renews the ensemble's lease on the backup repository (persistence/backup/lease.hpp). It has its own thread and its own connection, so
/// that a long base backup does not let the lease expire, and a slow renewal does not delay the log archive.

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "persistence/backup/store.hpp"

namespace troupe::backup_service {

class lease_renewer {
 public:
  /// Both functions are called on the renewer's thread.
  lease_renewer(std::function<backup::store()> open, backup::node_files, std::int64_t archive_every_ms,
                std::function<void(const std::string&)> warn);

  /// The id of the repository that has accepted this ensemble. 0 suspends the renewals.
  void set_repository(std::uint64_t id);

 private:
  void renew_until(const std::stop_token&);

  std::function<backup::store()> open_;
  backup::node_files node_;
  std::int64_t interval_ms_;
  std::function<void(const std::string&)> warn_;
  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::uint64_t repository_id_ = 0;
  std::jthread thread_;  ///< last, so that it ends before the other members do
};

}  // namespace troupe::backup_service
