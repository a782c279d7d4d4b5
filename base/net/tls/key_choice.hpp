#pragma once
/// Which of a key store's keys a node presents. Like Java's PKIX key manager, it chooses for each role and at each handshake.

#include "base/net/tls/key_store.hpp"

namespace troupe::tls {

struct own_identity {
  key_ptr key;
  std::vector<certificate_ptr> chain;  ///< the node's certificate first
};

enum class role : std::uint8_t { server, client };

/// Prefers a certificate that is meant for the role, then one that is valid now, then the one that expires last.
const own_identity& best_identity(const std::vector<own_identity>& not_empty, role);

void choose_at_each_handshake(SSL_CTX&, std::vector<own_identity> not_empty);
/// Of a context that was passed to choose_at_each_handshake.
const own_identity& presented_identity(const SSL_CTX&, role);
/// Whether the key usage of the certificate that such a context presents to clients allows a server.
bool has_server_certificate(const SSL_CTX&);

}  // namespace troupe::tls
