#pragma once

#include <string>
#include <vector>

namespace troupe::tools {

constexpr const char* host_openssl_file = "/etc/ssl/openssl.cnf";

/// A bundle's OpenSSL looks for its configuration only where Debian has it. Elsewhere, this function applies the TLS
/// settings of the host's file, and returns the problems. The rest of that file may have providers and keys that only
/// the host's OpenSSL knows, as on RHEL, and loading it would then disable TLS.
std::vector<std::string> apply_host_tls_settings();

}  // namespace troupe::tools
