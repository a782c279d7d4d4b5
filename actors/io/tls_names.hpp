#pragma once
/// The host names and addresses in the certificate that the other end of a TLS connection has presented.

#include <openssl/types.h>

#include <string>

namespace troupe::io {

bool is_certificate_for(const SSL*, const std::string& host);
/// For messages: "zoo1, 10.0.0.1".
std::string certificate_names(const SSL*);

}  // namespace troupe::io
