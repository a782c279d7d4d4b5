#pragma once
/// Compares whom two configurations admit, so that no migration makes a server more open than the one that it replaces. Pure.

#include <string>
#include <vector>

#include "server/config/configuration.hpp"

namespace troupe::migration {

inline constexpr auto unrevoked_certificate = "a certificate that tls-crl does not revoke";

/// What `former` demands of its clients and `next` does not, such as "a login by sasl".
std::vector<std::string> dropped_demands(const node_config& former, const node_config& next);
/// The logins and certificates that it demands of its clients, in the same words.
std::vector<std::string> demanded_logins(const node_config&);

/// Whether the peer port admits a caller that has neither the secret nor a certificate.
bool has_open_peers(const node_config&);

}  // namespace troupe::migration
