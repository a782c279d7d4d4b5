#include "actors/http/web.hpp"

#include <openssl/ssl.h>

#include <utility>

namespace troupe::http {
namespace {

/// 1: the handshake goes on.
int show_certificate(SSL* ssl, void* source) {
  const auto now = (*static_cast<const certificate_source*>(source))();
  if (!now) return 0;
  STACK_OF(X509)* others = nullptr;
  SSL_CTX_get0_chain_certs(now.get(), &others);
  return SSL_use_cert_and_key(ssl, SSL_CTX_get0_certificate(now.get()), SSL_CTX_get0_privatekey(now.get()), others, 1);
}

class secured_web final : public httplib::SSLServer {
 public:
  explicit secured_web(certificate_source source)
      : httplib::SSLServer([this](SSL_CTX& context) {
          SSL_CTX_set_min_proto_version(&context, TLS1_2_VERSION);
          SSL_CTX_set_cert_cb(&context, show_certificate, &source_);
          return true;
        }),
        source_(std::move(source)) {}

 private:
  certificate_source source_;
};

}  // namespace

std::unique_ptr<httplib::Server> make_web(certificate_source certificate) {
  if (!certificate) return std::make_unique<httplib::Server>();
  return std::make_unique<secured_web>(std::move(certificate));
}

}  // namespace troupe::http
