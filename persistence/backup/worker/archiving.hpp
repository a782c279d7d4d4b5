#pragma once
/// The tasks of the log archive.

#include "persistence/backup/worker/task.hpp"

namespace troupe::backup {

/// Archives one log file: reads the transactions, uploads them, and reads the file back. It needs no listing.
class log_archiving final : public task {
 public:
  struct request {
    node_files node;
    std::uint64_t repository_id = 0;
    zxid_t after = 0;
    zxid_t committed = 0;
    std::size_t max_bytes = 0;
    series_id series = 0;
    /// Only for a worker that has not listed the repository: the backup that the file continues.
    std::string base_name{};
  };
  struct result {
    std::optional<log_piece> file{};  ///< nothing: the node's log has no such transaction
    bool trimmed = false;             ///< and never will
    bool more_waits = false;
    std::size_t transactions = 0;
    std::size_t bytes = 0;
    std::int64_t last_ms = 0;
    bool is_read_back = false;
  };

  explicit log_archiving(request wanted) : request_(std::move(wanted)) {}
  const result& outcome() const { return result_; }

 private:
  bool step(task_host&) override;
  void read(task_host&);
  void require_right_repository(const store&) const;

  request request_;
  log_records records_;
  lineage lineage_;
  epoch_id previous_epoch_id_ = 0;
  result result_;
};

/// Replaces consecutive log files by one, unless the node's disk is short of space.
class log_merge final : public task {
 public:
  log_merge(std::vector<log_piece> files, std::uint64_t bytes) : files_(std::move(files)), bytes_(bytes) {}

 private:
  bool step(task_host&) override;

  std::vector<log_piece> files_;
  std::uint64_t bytes_;
};

}  // namespace troupe::backup
