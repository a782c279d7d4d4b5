#include "actors/tls/negotiation.hpp"

#include <openssl/ssl.h>

#include <algorithm>
#include <stdexcept>

namespace troupe::tls {

void restrict_negotiation(SSL_CTX& context, const settings& wanted) {
  const auto allows = [&](const char* version) {
    return wanted.protocols.empty() ||
           std::find(wanted.protocols.begin(), wanted.protocols.end(), version) != wanted.protocols.end();
  };
  bool has_1_2 = allows("TLSv1.2");
  bool has_1_3 = allows("TLSv1.3");
  if (!wanted.ciphers.empty()) {
    std::string for_1_2;
    std::string for_1_3;
    for (const auto& name : wanted.ciphers) {
      const std::string known_as = OPENSSL_cipher_name(name.c_str());
      if (known_as == "(NONE)" || name.ends_with("_SCSV")) continue;  // Java lists these signals as suites
      auto& list = name.find("_WITH_") == std::string::npos ? for_1_3 : for_1_2;
      list += (list.empty() ? "" : ":") + known_as;
    }
    has_1_2 = has_1_2 && !for_1_2.empty() && SSL_CTX_set_cipher_list(&context, for_1_2.c_str()) == 1;
    has_1_3 = has_1_3 && !for_1_3.empty() && SSL_CTX_set_ciphersuites(&context, for_1_3.c_str()) == 1;
    SSL_CTX_set_dh_auto(&context, 1);  // the list may have only DHE suites
  }
  if (!has_1_2 && !has_1_3)
    throw std::runtime_error(wanted.certificate.string() +
                             ": no listed cipher suite is available for the enabled TLS versions; "
                             "`openssl ciphers -stdname` prints the valid names");
  if (!has_1_2) SSL_CTX_set_min_proto_version(&context, TLS1_3_VERSION);
  if (!has_1_3) SSL_CTX_set_max_proto_version(&context, TLS1_2_VERSION);
}

}  // namespace troupe::tls
