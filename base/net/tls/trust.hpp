#pragma once
/// What a port knows about the certificates of the other end, beyond OpenSSL's own verification. Each context of `load` owns one.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/net/tls/certificates.hpp"
#include "base/net/tls/live_revocations.hpp"

namespace troupe::tls {

/// A trusted CA on which the node's own certificate does not depend.
struct other_ca {
  expiry expires;
  std::string fingerprint;

  /// Whether any client or peer has presented a certificate of this CA since the process started.
  bool was_used() const;
};

struct trust {
  other_end who = other_end::client;
  std::vector<certificate_ptr> authorities{};
  std::vector<other_ca> other_cas{};
  /// By the fingerprint of each trusted CA: that CA, and the trusted CAs above it, at which OpenSSL's chain does not arrive.
  std::map<std::string, std::vector<certificate_id>> chains_of_cas{};
  std::vector<certificate_id> own_chains{};           ///< the node's own certificates and their CAs
  std::shared_ptr<const live_revocations> revoked{};  ///< null: no list applies
};

std::vector<certificate_id> ids_of(const std::vector<certificate_ptr>&);

/// For a handshake: whether no list names the other end's `chain`, or the trusted CA with this fingerprint. If so, the connection
/// remembers them for `is_revoked`.
bool admit_chain(SSL&, const std::vector<certificate_ptr>& chain, const std::string& trusted_ca);

/// Whether the current lists name a certificate that the handshake of this connection has admitted. It only looks up numbers.
bool is_revoked(const SSL&);

/// Whether the port's `current` context no longer trusts the CA by which the handshake of this connection has admitted a certificate.
/// A renewed certificate of that CA, with the same name and key, counts as the same CA.
bool has_lost_ca(const SSL&, const SSL_CTX& current);

/// Makes the context the owner, and applies the revocation lists in each handshake.
void attach_trust(SSL_CTX&, trust);
/// Of a context that `load` has made.
const trust& trust_of(const SSL_CTX&);

/// Whether a node that has dialed presents a chain without the key usage clientAuth. The handshake admits that, so the caller must
/// verify the name in its certificate.
bool is_for_servers_only(const SSL&);

/// Call it after each handshake with a client, for other_ca::was_used.
void record_use_of_ca(const SSL&);

/// SHA-256, as bytes.
std::string fingerprint_of(const X509&);

}  // namespace troupe::tls
