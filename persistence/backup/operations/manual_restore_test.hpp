#pragma once
/// `troupe backup verify`: a restore test outside the schedule.

#include "persistence/backup/ownership/known_repository.hpp"

namespace troupe::backup {

struct tested_backup {
  std::string name;
  verdict found;
};

/// Tests the named base backup, or the newest. The result for the newest is recorded in the repository, also if it is a failure.
/// `data`: as in known_repository.hpp. Throws invalid_request or persistence::storage_error.
tested_backup run_restore_test(
    environment&, const std::filesystem::path& data, const std::string& name, const progress& = no_progress,
    const std::function<bool()>& was_cancelled = [] { return false; });

struct repository_verdict {
  std::vector<tested_backup> intact;
  std::vector<std::string> failures;  ///< one for each backup that is corrupted, incomplete or unreadable
};

/// Tests every base backup, and goes on after a failure. The arguments are those of run_restore_test. Throws if the repository cannot be listed or is empty.
repository_verdict verify_all(environment&, const std::filesystem::path& data, const progress&,
                              const std::function<bool()>& was_cancelled);

}  // namespace troupe::backup
