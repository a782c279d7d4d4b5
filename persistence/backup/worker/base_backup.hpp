#pragma once
/// The tasks that add and remove base backups.

#include "persistence/backup/operations/maintenance.hpp"
#include "persistence/backup/ownership/admission.hpp"
#include "persistence/backup/worker/task.hpp"

namespace troupe::backup {

/// Copies the node's data to a temporary file, uploads that file, and then the manifest.
class base_backup final : public task {
 public:
  struct request {
    node_files node;
    std::uint64_t repository_id = 0;
    zxid_t committed = 0;
    contents admitted{};  ///< the listing by which the node was admitted
    admission writer{};
    bool replace = false;  ///< a backup of the same name has failed its restore test
  };
  struct result {
    std::optional<manifest> taken{};  ///< nothing: the node is copying the leader's data
    std::int64_t begun_ms = 0;
    contents listing{};
  };

  explicit base_backup(request wanted) : request_(std::move(wanted)) {}
  workload next_workload() const override { return workload::paced; }
  const result& outcome() const { return result_; }

 private:
  enum class phase : std::uint8_t { copy, upload, publish };
  bool step(task_host&) override;
  void copy(task_host&);
  contents list_own_repository(store&) const;

  request request_;
  phase phase_ = phase::copy;
  store::prepared_base prepared_;
  result result_;
};

/// Applies the retention rule.
class pruning final : public task {
 public:
  struct request {
    retention rule;
    series_id series = 0;
    bool checks_survivor = false;  ///< no base backup was taken just now, so a retained one must prove intact
    bool downloads = false;        ///< as in restore_test::request
  };

  explicit pruning(const request& wanted) : request_(wanted) {}

 private:
  bool step(task_host&) override;

  request request_;
};

}  // namespace troupe::backup
