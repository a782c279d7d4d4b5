#pragma once
/// LMDB trusts its files. Where a page that tells their structure has rotted, whoever reads them dies of a signal; so a process
/// of its own tries first.

#include <filesystem>

namespace troupe::persistence {

/// Throws data_damage if reading all of DIRECTORY/data.mdb ends a process. Says nothing of other damage, or of a file that is
/// missing. No process may write it meanwhile.
void require_readable(const std::filesystem::path& directory);

}  // namespace troupe::persistence
