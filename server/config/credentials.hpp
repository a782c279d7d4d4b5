#pragma once
/// Reads the secrets that a configuration refers to. Each function throws std::runtime_error, which names the file.

#include <filesystem>
#include <string>
#include <vector>

#include "base/net/kerberos/identity_rules.hpp"
#include "server/config/configuration.hpp"
#include "server/config/jaas.hpp"

namespace troupe {

/// What a server checks SASL logins against.
struct sasl_credentials {
  tree::sasl_users users;        ///< of DIGEST-MD5
  std::filesystem::path keytab;  ///< empty: no Kerberos
  std::string principal;         ///< empty: every principal in the keytab
};

sasl_credentials sasl_credentials_of(const node_config&);
/// The section `peer-secret-section` of the JAAS file `peer-secret`; empty if the peer secret is a plain file.
sasl_credentials peer_credentials_of(const node_config&);
kerberos::identity_rules identity_rules_of(const node_config&, const sasl_credentials&);

/// The secret that the nodes share. Empty if the configuration has none.
std::string link_secret_of(const node_config&);
/// That secret first, then the others that admit a peer.
std::vector<std::string> link_secrets_of(const node_config&);
/// The secrets that admit an operator at the client port. A single user of a section does not.
std::vector<std::string> operator_secrets_of(const node_config&);

/// The token by which the commit processor recognizes the HTTP port. It is random, and never leaves the process.
const std::string& http_port_token();

/// Whether a Kerberos principal is that of a single host. The nodes then have no key in common.
bool is_host_principal(const std::string& principal);

}  // namespace troupe
