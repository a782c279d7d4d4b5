#pragma once
/// `troupe check`: reads every file that the start of a node depends on, and changes none.

#include <optional>

#include "persistence/directory/stopped_directory.hpp"

namespace troupe::persistence {

/// Each step throws if its files are corrupt. The caller holds the lock, and passes a medium that ignores writes.
class directory_check {
 public:
  struct tree_summary {
    zxid_t zxid = 0;
    std::size_t znodes = 0;
    std::size_t sessions = 0;
  };
  struct log_summary {
    zxid_t after = 0;
    zxid_t last = 0;
    std::size_t transactions = 0;
  };

  directory_check(std::filesystem::path directory, medium& on) : directory_(std::move(directory)), on_(on) {}

  tree_summary check_checkpoint(const progress& = no_progress) const;
  log_summary check_log(const progress& = no_progress);
  /// Only after both other steps have passed.
  tree_summary check_together(const progress& = no_progress);
  /// The small files that a node cannot repair from its peers. Each error names its remedy.
  void check_other_files() const;

 private:
  std::filesystem::path directory_;
  medium& on_;
  std::optional<stopped_directory> opened_;
};

}  // namespace troupe::persistence
