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

}  // namespace troupe::backup
