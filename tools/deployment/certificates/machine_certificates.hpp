#pragma once
/// The certificates that the machines know. `troupe certs` records each new one in /etc/troupe.issued on a majority of the machines, and
/// asks at least half of them before it revokes a name. So every copy of the directory finds the certificates of all other copies.

#include <filesystem>
#include <string>

#include "tools/deployment/certificates/certificates.hpp"

namespace troupe::tools::deployment {

/// Both merge the machines' records into that of the directory, and throw std::runtime_error if too few machines answer. So does the
/// recorder. A directory that was never deployed has no machines.
void learn_certificates(const std::filesystem::path& directory);
certificate_recorder recorder_on_machines(const std::filesystem::path& directory);

/// A message with a remedy if the settings of a directory of `troupe init` keep its revocation list from a node. Otherwise empty.
std::string unused_revocation_list(const std::filesystem::path& directory);

/// Likewise, if NAME is a machine of the directory whose node does not read NAME.pem.
std::string unused_certificate(const std::filesystem::path& directory, const std::string& name);

}  // namespace troupe::tools::deployment
