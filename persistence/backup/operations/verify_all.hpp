#pragma once
/// `troupe backup verify --all`: a restore test of every base backup.

#include "persistence/backup/operations/manual_restore_test.hpp"

namespace troupe::backup {

struct repository_verdict {
  std::vector<tested_backup> intact;
  std::vector<std::string> failures;  ///< one for each backup that is corrupted, incomplete or unreadable
};

/// Goes on after a failure. The arguments are those of run_restore_test. Throws if the repository cannot be listed or is empty.
repository_verdict verify_all(environment&, const std::filesystem::path& data, const progress&,
                              const std::function<bool()>& was_cancelled);

}  // namespace troupe::backup
