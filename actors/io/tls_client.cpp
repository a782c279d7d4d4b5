#include "actors/io/tls_client.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <cerrno>
#include <stdexcept>
#include <system_error>

#include "actors/io/tls_stream.hpp"
#include "base/bundle.hpp"

namespace troupe::io {
namespace {

[[noreturn]] void refuse(const std::string& file, const std::string& what) {
  const bool is_there = ::access(file.c_str(), R_OK) == 0;
  throw std::runtime_error(file + ": " +
                           (is_there ? "holds no " + what + ": " + last_tls_complaint()
                                     : "cannot be read: " + std::generic_category().message(errno)));
}

}  // namespace

std::shared_ptr<SSL_CTX> tls_client_context(const std::string& authorities, const std::string& certificate,
                                            const std::string& key) {
  ERR_clear_error();
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (!context) throw std::runtime_error("cannot initialize OpenSSL: " + last_tls_complaint());
  auto* c = context.get();
  SSL_CTX_set_min_proto_version(c, TLS1_2_VERSION);
  SSL_CTX_set_mode(c, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_options(c, SSL_OP_IGNORE_UNEXPECTED_EOF);  // frames have a length
  SSL_CTX_set_verify(c, SSL_VERIFY_PEER, nullptr);
  // As in a Java trust store, an intermediate CA is a trust anchor without its root.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(c), X509_V_FLAG_PARTIAL_CHAIN);
  const auto ca_file = ca_file_or_default(authorities);
  const bool trusts =
      ca_file.empty() ? SSL_CTX_set_default_verify_paths(c) == 1 : SSL_CTX_load_verify_file(c, ca_file.c_str()) == 1;
  if (!trusts) refuse(ca_file, "certificates in PEM form");
  if (certificate.empty()) return context;
  if (SSL_CTX_use_certificate_chain_file(c, certificate.c_str()) != 1) refuse(certificate, "certificate in PEM form");
  const auto& with_key = key.empty() ? certificate : key;
  if (SSL_CTX_use_PrivateKey_file(c, with_key.c_str(), SSL_FILETYPE_PEM) != 1 || SSL_CTX_check_private_key(c) != 1)
    refuse(with_key, "key of that certificate");
  return context;
}

}  // namespace troupe::io
