#pragma once
/// The steps of `troupe init --rotate-ca`. ca.pem lists the trusted CAs, and its first one signs. A new CA waits in DIR/next-ca.
/// The key of the old CA stays in DIR/former-ca until the last step, because only that key can revoke the old certificates.

#include <filesystem>
#include <string>
#include <vector>

namespace troupe::tools::deployment {

/// The files of the directory that exist and have keys of CAs.
std::vector<std::filesystem::path> ca_key_files(const std::filesystem::path& directory);

/// Moves each key of the directory to the place of its CA, after ca.pem or next-ca/ca.pem has come from another copy. No key is deleted.
void sort_ca_keys(const std::filesystem::path& directory);

/// `step` is trust, switch or finish. It can be repeated after an interruption. Returns what the operator has to do after the
/// deployment. Throws usage_error if the step is out of order.
std::string rotate_ca(const std::filesystem::path& directory, const std::string& step);

}  // namespace troupe::tools::deployment
