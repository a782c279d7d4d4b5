#pragma once
/// A piece of work that the backup worker hands out. A task owns its inputs and its result and never sees the worker, so its steps may
/// run on any thread and take any time. A task may be dropped between two steps.

#include <optional>
#include <string>
#include <vector>

#include "cluster/backup/messages.hpp"
#include "persistence/backup/repository/store.hpp"

namespace troupe::backup {

/// The machine on which a task runs.
class task_host {
 public:
  virtual ~task_host() = default;
  /// Connects on first use, and may throw.
  virtual store& repository() = 0;
  /// How much of the node's disk temporary files may take.
  virtual std::uint64_t spare_disk_bytes() = 0;
  /// Not even small temporary files fit on the node's disk.
  virtual bool is_disk_full() { return false; }
  /// Throws memory_shortage unless a second tree fits beside the node.
  virtual void require_memory_for_tree() = 0;
  /// Random, and not 0. Also serves as the token of a lease.
  virtual std::uint64_t new_repository_id() = 0;
  virtual std::int64_t now_ms() = 0;
};

/// How the host throttles a step.
enum class workload : std::uint8_t {
  urgent,
  paced,
  builds_tree,  ///< paced, and the throttle may throw memory_shortage
};

struct task_failure {
  problem_kind kind = problem_kind::other;
  std::string text;
};

class task {
 public:
  virtual ~task() = default;

  /// True if the task has ended, with or without a failure.
  bool run_step(task_host& host) {
    try {
      return step(host);
    } catch (const repository_changed& e) {
      needs_admission_ = true;
      log(severity::info, e.what());
    } catch (const backup_error& e) {
      failure_ = {e.kind(), e.what()};
    } catch (const std::exception& e) {
      failure_ = {problem_kind::other, e.what()};
    }
    blame_full_disk(host);
    return true;
  }

  virtual workload next_workload() const { return workload::urgent; }
  const std::optional<task_failure>& failure() const { return failure_; }
  /// The task has ended without a result or a failure, because the repository has changed.
  bool needs_admission() const { return needs_admission_; }
  const std::vector<notice>& notices() const { return notices_; }

 protected:
  void log(severity level, std::string text) { notices_.push_back({level, std::move(text)}); }

  static void require_disk_space(task_host& host, std::uint64_t bytes, const char* purpose) {
    if (host.spare_disk_bytes() > bytes) return;
    throw backup_error(problem_kind::disk_space,
                       std::string("not enough disk space for ") + purpose +
                           " in the data directory, beside what is reserved for the node; free some space");
  }

 private:
  virtual bool step(task_host&) = 0;

  /// Every access to the repository may need a temporary file, so a full disk looks like a repository that fails.
  void blame_full_disk(task_host& host) {
    if (!failure_) return;
    const bool may_be_disk = failure_->kind == problem_kind::other ||
                             failure_->kind == problem_kind::repository_access ||
                             failure_->kind == problem_kind::faulty_operation;
    if (!may_be_disk || !host.is_disk_full()) return;
    log(severity::info, failure_->text);  // It may quote the operator's commands, so the status must not have it.
    failure_ = {problem_kind::disk_space, "the disk of the data directory is full; free some space"};
  }

  std::optional<task_failure> failure_;
  bool needs_admission_ = false;
  std::vector<notice> notices_;
};

}  // namespace troupe::backup
