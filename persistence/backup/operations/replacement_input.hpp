#pragma once
/// Reads what plan_replacement needs to know of a data directory and of the repository.

#include "persistence/backup/operations/replacement_plan.hpp"

namespace troupe::backup {

/// From the small files, so `data.last` is 0. Warns of files that cannot be read.
orders::node_state state_of_directory(environment&, const local_node&);

/// `data`: the directories whose records of their backups count. `configured_data`: `data` of known_repository.hpp.
/// `listing` gets the contents if the repository has a usable backup.
repository_view view_repository(environment&, const std::filesystem::path& configured_data,
                                const std::vector<std::filesystem::path>& data, contents* listing = nullptr);

/// Returns when the lease has expired, and throws std::runtime_error if it is renewed instead.
/// `surveyed_ms`: when no reachable node served, and the lease was `term`.
void await_lease_expiry(environment&, lease_term term, std::int64_t surveyed_ms);

}  // namespace troupe::backup
