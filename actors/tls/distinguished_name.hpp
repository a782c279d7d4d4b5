#pragma once
/// Names of certificates' owners, as ACLs of the scheme x509 have them: what Java's X500Principal.getName() says of them (RFC 2253), so that
/// ACLs that were made for ZooKeeper go on to fit.

#include <openssl/types.h>

#include <string>

namespace troupe::tls {

/// "CN=app,OU=shop,O=Example,C=DE"
std::string distinguished_name(const X509_NAME&);

}  // namespace troupe::tls
