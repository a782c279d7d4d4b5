#pragma once
/// The certificates of the clients that are connected to this process, so that nobody drops their CA unaware.

#include <openssl/types.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace troupe::tls {

/// Numbers of connections, by the distinguished name of the issuer, and then by the client's identity.
using clients_by_issuer = std::map<std::string, std::map<std::string, std::uint64_t>>;

inline constexpr std::size_t max_listed_issuers = 100;
inline constexpr std::size_t max_listed_identities = 100;  ///< of each issuer

/// Counts a connection that has completed its handshake, until it is freed. A client without a certificate is not counted.
void count_client(SSL&);

clients_by_issuer connected_clients();

}  // namespace troupe::tls
