#pragma once
/// The copy of the ensemble id in DIR/members (known_members.hpp).

#include "persistence/directory/history_file.hpp"

namespace troupe::persistence {

/// As history_of, for a directory whose transaction log cannot be read.
zab::history_identity history_without_log(const std::filesystem::path& directory, medium&);

}  // namespace troupe::persistence
