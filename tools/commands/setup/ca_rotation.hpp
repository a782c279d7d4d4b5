#pragma once
/// The steps of `troupe init --rotate-ca`. ca.pem lists the trusted CAs, and its first one signs. A new CA waits in DIR/next-ca.

#include <filesystem>
#include <string>

namespace troupe::tools::setup {

/// `step` is trust, switch or finish. It can be repeated after an interruption. Returns what the operator has to do after the
/// deployment. Throws usage_error if the step is out of order.
std::string rotate_ca(const std::filesystem::path& directory, const std::string& step);

}  // namespace troupe::tools::setup
