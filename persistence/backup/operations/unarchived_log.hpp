#pragma once
/// After an outage of the repository, the transactions up to a requested moment may be only in the data that a restore replaces.

#include "persistence/backup/operations/environment.hpp"
#include "persistence/backup/repository/restoring.hpp"

namespace troupe::backup {

struct log_continuation {
  std::filesystem::path source{};  ///< empty: no transaction was added
  bool passes_moment = false;      ///< the log proves that nothing before the moment is missing
};

/// `restored` is at the end of the archive of `base`. Continues it from the data directories of the same history.
/// Throws archive_gap if one of them has later transactions that cannot be reached, unless the moment allows a gap.
log_continuation continue_from_logs(environment&, const std::vector<std::filesystem::path>& data, const manifest& base,
                                    const moment&, restored_tree& restored);

}  // namespace troupe::backup
