#include <array>
#include <string_view>
#include <utility>

#include "actors/config/zoo_cfg_parts.hpp"

namespace troupe {
namespace {

constexpr std::string_view no_password = "a PEM file is read without a password";
constexpr std::string_view usual_tls = "TLS 1.2 and 1.3 are spoken, with OpenSSL's ciphers";
constexpr std::string_view no_names = "of a client's certificate the signature counts, not the name";

constexpr std::array<std::pair<const char*, std::string_view>, 15> without_effect{{
    {"ssl.keyStore.password", no_password},
    {"ssl.keyStore.passwordPath", no_password},
    {"ssl.trustStore.password", no_password},
    {"ssl.trustStore.passwordPath", no_password},
    {"ssl.protocol", usual_tls},
    {"ssl.enabledProtocols", usual_tls},
    {"ssl.ciphersuites", usual_tls},
    {"ssl.sslProvider", usual_tls},
    {"ssl.context.supplier.class", usual_tls},
    {"ssl.hostnameVerification", no_names},
    {"ssl.clientHostnameVerification", no_names},
    {"ssl.handshakeDetectionTimeoutMillis", "a handshake may take 10 s"},
    {"ssl.authProvider", "a certificate's subject is its client's identity of scheme x509"},
    {"ssl.x509.clientCertIdType", "the identity is the certificate's subject"},
    {"client.certReload", "files that change are read anew by themselves"},
}};

bool is_switched_on(const std::string* value) { return value != nullptr && *value == "true"; }

void refuse_revocation(const zoo_cfg_lookup& find, const std::string& prefix, zoo_cfg_part& to) {
  for (const auto* revocation : {"crl", "ocsp"})
    if (is_switched_on(find(prefix + revocation)))
      to.wrong.push_back(
          {prefix + revocation, "Troupe does not ask whether a certificate was revoked: remove it to go without"});
}

}  // namespace

zoo_cfg_part translate_tls(const zoo_cfg_lookup& find) {
  zoo_cfg_part result;
  const auto take = [&](const char* theirs, const char* ours) {
    const auto* value = find(theirs);
    if (value != nullptr) result.settings.push_back({ours, caf::config_value{*value}, theirs});
    return value != nullptr;
  };
  if (!take("ssl.keyStore.location", "tls-certificate"))
    result.wrong.push_back({"secureClientPort",
                            "ssl.keyStore.location is missing, here or because Java's flags said it: name a PEM file "
                            "with the node's certificate and key"});
  const auto* wanted = find("ssl.clientAuth");
  const std::string demand = wanted != nullptr ? *wanted : "need";  // ZooKeeper's default
  result.settings.push_back({"tls-client-certificates", caf::config_value{demand},
                             wanted != nullptr ? "ssl.clientAuth" : "secureClientPort"});
  if (!take("ssl.trustStore.location", "tls-authorities") && demand != "none")
    result.wrong.push_back({"secureClientPort",
                            "ssl.trustStore.location is missing: name a PEM file with who signs clients' certificates, "
                            "or let them come without by ssl.clientAuth=none"});
  refuse_revocation(find, "ssl.", result);
  for (const auto* type : {"ssl.keyStore.type", "ssl.trustStore.type"}) find(type);  // what is no PEM is found out
  for (const auto& [key, why] : without_effect) {
    const auto* value = find(key);
    if (value != nullptr && !value->empty()) result.ignored.push_back({key, std::string(why)});
  }
  return result;
}

/// sslQuorum: nodes are dialled with TLS. portUnification: those without are let in, too.
zoo_cfg_part translate_link_tls(const zoo_cfg_lookup& find) {
  zoo_cfg_part result;
  const bool required = is_switched_on(find("sslQuorum"));
  const bool shared = is_switched_on(find("portUnification"));
  if (!required && !shared) return result;
  const auto* asked_by = required ? "sslQuorum" : "portUnification";
  for (const auto& [theirs, ours] : {std::pair{"ssl.quorum.keyStore.location", "link-certificate"},
                                     std::pair{"ssl.quorum.trustStore.location", "link-authorities"}}) {
    if (const auto* file = find(theirs))
      result.settings.push_back({ours, caf::config_value{*file}, theirs});
    else
      result.wrong.push_back({asked_by, std::string(theirs) + " is missing: name a PEM file"});
  }
  if (shared) result.settings.push_back({"link-tls-required", caf::config_value{false}, "portUnification"});
  const auto* checks_names = find("ssl.quorum.hostnameVerification");
  if (checks_names != nullptr && *checks_names == "false")
    result.wrong.push_back({"ssl.quorum.hostnameVerification",
                            "a node's certificate must be for its address in the server lines: give it one, and remove "
                            "this"});
  refuse_revocation(find, "ssl.quorum.", result);
  return result;
}

}  // namespace troupe
