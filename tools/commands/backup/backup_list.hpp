#pragma once
/// `troupe backup list`, as text and as JSON.

#include "tools/commands/backup/backup_place.hpp"

namespace troupe::tools {

/// One line, without its end. `end`: the last transaction that can be restored from this backup.
std::string base_backup_text(const backup::manifest&, zxid_t end);

/// Returns the exit code.
int list_backups(const backup_place&, bool as_json);

}  // namespace troupe::tools
