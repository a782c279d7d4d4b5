#pragma once
/// Carries out one assignment: opens the repository, runs the keeper, retries after failures, and reports them. The backup
/// process of a node runs this class, and so does the simulator.

#include <functional>
#include <optional>
#include <string>

#include "persistence/backup/keeper.hpp"

namespace troupe::backup {

class worker {
 public:
  /// `open` may throw, and is then called again later. The worker sets the callback `failed` itself.
  worker(std::function<store()> open, node_files, const keeper_settings&, keeper_callbacks, archive_state known);
  worker(const worker&) = delete;
  worker& operator=(const worker&) = delete;

  /// Does what is due next, if anything is. A failure is reported and not thrown, unless the work was cancelled.
  void step(zxid_t committed, bool observe_only);

 private:
  void start_keeper();
  void note_failure(const std::string& why);
  void report(archive_state);
  void warn_of_age();

  std::function<store()> open_;
  node_files node_;
  keeper_settings settings_;
  keeper_callbacks callbacks_;
  archive_state state_;  ///< as last reported; the worker maintains the fields about failures
  std::optional<store> store_;
  std::optional<keeper> keeper_;
  std::int64_t retry_ms_ = 0;
  std::int64_t age_warning_ms_ = 0;
  std::string last_warning_;
};

}  // namespace troupe::backup
