#pragma once
/// The scheduled restore test of the newest base backup and its log.

#include "persistence/backup/repository/restoring.hpp"
#include "persistence/backup/worker/task.hpp"

namespace troupe::backup {

/// Restores in memory, looks for corrupted files unless all is well, and records a success in the repository.
class restore_test final : public task {
 public:
  struct request {
    std::uint64_t repository_id = 0;
    contents listing{};
    tree::tree_sum digest{};  ///< of the running ensemble
    bool downloads = false;   ///< files are copied to the node's disk to be read
  };

  explicit restore_test(request wanted) : request_(std::move(wanted)) {}
  workload next_workload() const override { return phase_ == phase::restore ? workload::builds_tree : workload::paced; }
  /// Nothing: the test could not read the backup, which says nothing about the backup.
  const std::optional<catalog::outcome>& outcome() const { return outcome_; }
  const contents& listing() const { return request_.listing; }
  const verdict& restored() const { return restored_; }
  std::int64_t passed_ms() const { return passed_ms_; }

 private:
  enum class phase : std::uint8_t { restore, check_files, record };
  bool step(task_host&) override;
  void restore_newest(task_host&);
  void check_files(store&);
  void record(task_host&);
  const manifest& newest() const { return request_.listing.bases.back(); }

  request request_;
  phase phase_ = phase::restore;
  std::optional<catalog::outcome> outcome_;
  std::string reason_;  ///< why the test has failed or was skipped
  verdict restored_;
  std::int64_t passed_ms_ = 0;
};

}  // namespace troupe::backup
