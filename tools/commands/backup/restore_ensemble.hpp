#pragma once
/// `troupe restore` with only a node's configuration: restores that node, and makes the other nodes follow it.

#include "persistence/backup/operations/ensemble_restore.hpp"
#include "tools/commands/backup/backup_place.hpp"

namespace troupe::tools {

struct restore_consent {
  bool replaces_serving = false;
  bool dry_run = false;
  bool yes = false;
};

/// The request names only the moment; the directory is that of `place.node`.
void restore_ensemble(backup::environment&, const backup_place& place, backup::restore_request, restore_consent);

}  // namespace troupe::tools
