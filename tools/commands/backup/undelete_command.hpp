#pragma once
/// `troupe undelete`, which `troupe restore --path` runs too.

#include "persistence/backup/operations/undelete_history.hpp"
#include "tools/commands/backup/backup_place.hpp"

namespace troupe::tools {

struct undelete_options {
  backup::undelete_request request;  ///< `undelete` adds what follows from the repository, the ensemble and `wait_s`
  unsigned wait_s = 30;
  bool remove = false;
  bool overwrite = false;
  bool dry_run = false;
  bool yes = false;
};

/// Adds --data and --wait.
void add_catch_up_options(CLI::App&, undelete_options&);

/// The place must be complete. Returns the exit code.
int undelete(const backup_place&, const ensemble_options&, undelete_options);

}  // namespace troupe::tools
