#pragma once
/// `troupe recover` for nodes that run: prints the plan, asks, and acts.

#include "persistence/backup/operations/recovery.hpp"
#include "tools/commands/backup/backup_place.hpp"

namespace troupe::tools {

enum class recovery_consent : std::uint8_t { ask, given, dry_run };

/// Returns the exit code.
int recover_online(const node_config&, const backup_place&, backup::recovery_choice, recovery_consent);

/// For a stopped node. Throws std::runtime_error if one of its peers serves.
void require_no_serving_peer(const node_config&, backup::environment&);

}  // namespace troupe::tools
