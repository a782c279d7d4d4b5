#pragma once
/// The failures of backups that callers tell apart.

#include <string>
#include <utility>

#include "cluster/backup/archive_state.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::backup {

/// Only the kind `repository_access` may quote the operator's commands or their output.
class backup_error : public persistence::storage_error {
 public:
  backup_error(problem_kind kind, const std::string& text) : storage_error(text), kind_(kind) {}
  problem_kind kind() const { return kind_; }

 private:
  problem_kind kind_;
};

/// A file is present, but its content is of no use. Trying again does not help.
class corrupted_file : public backup_error {
 public:
  explicit corrupted_file(const std::string& text) : backup_error(problem_kind::corrupted_backup, text) {}
};

/// A file cannot be fetched or decrypted now. It may well be intact, so it counts neither as absent nor as corrupted.
class unreadable_file : public backup_error {
 public:
  explicit unreadable_file(const std::string& text, problem_kind kind = problem_kind::repository_access)
      : backup_error(kind, text) {}
};

/// A lifecycle rule of the bucket has moved the file to a storage class from which it cannot be downloaded.
class frozen_file : public unreadable_file {
 public:
  explicit frozen_file(const std::string& text) : unreadable_file(text, problem_kind::faulty_operation) {}
};

/// The location holds a repository with another id, or another writer has been faster. Only a new admission can tell whether something
/// is wrong.
class repository_changed : public backup_error {
 public:
  explicit repository_changed(const std::string& text) : backup_error(problem_kind::repository_missing, text) {}
};

/// The repository's id cannot be downloaded any more (frozen_file). The next admission writes it again.
class frozen_repository_id : public repository_changed {
 public:
  using repository_changed::repository_changed;
};

/// The node is too far behind its ensemble for a backup. Another node will do.
class node_lags : public persistence::storage_error {
 public:
  using storage_error::storage_error;
};

/// Not a std::runtime_error, which the readers of a file would take for corruption.
class memory_shortage : public std::exception {
 public:
  explicit memory_shortage(std::string text) : text_(std::move(text)) {}
  const char* what() const noexcept override { return text_.c_str(); }

 private:
  std::string text_;
};

}  // namespace troupe::backup
