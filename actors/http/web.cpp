#include "actors/http/web.hpp"

#include <fcntl.h>
#include <openssl/ssl.h>

#include <utility>

#include "actors/tls/distinguished_name.hpp"

namespace troupe::http {
namespace {

/// A caller with a certificate of somebody else's authority is served as one without: `certificate_of` judges.
void ask_for_certificate(SSL* ssl, SSL_CTX& as) {
  SSL_set1_verify_cert_store(ssl, SSL_CTX_get_cert_store(&as));
  SSL_set_client_CA_list(ssl, SSL_dup_CA_list(SSL_CTX_get_client_CA_list(&as)));
  SSL_set_verify(ssl, SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) { return 1; });
}

/// 1: the handshake goes on.
int show_certificate(SSL* ssl, void* source) {
  const auto now = (*static_cast<const certificate_source*>(source))();
  if (!now) return 0;
  if (SSL_CTX_get_verify_mode(now.get()) != SSL_VERIFY_NONE) ask_for_certificate(ssl, *now);
  STACK_OF(X509)* others = nullptr;
  SSL_CTX_get0_chain_certs(now.get(), &others);
  return SSL_use_cert_and_key(ssl, SSL_CTX_get0_certificate(now.get()), SSL_CTX_get0_privatekey(now.get()), others, 1);
}

class secured_web : public httplib::SSLServer {
 public:
  explicit secured_web(certificate_source source)
      : httplib::SSLServer([this](SSL_CTX& context) {
          SSL_CTX_set_min_proto_version(&context, TLS1_2_VERSION);
          // A session that is taken up would keep its identity after the certificate has ended, or its authority is gone.
          SSL_CTX_set_session_cache_mode(&context, SSL_SESS_CACHE_OFF);
          SSL_CTX_set_options(&context, SSL_OP_NO_TICKET);
          SSL_CTX_set_num_tickets(&context, 0);
          SSL_CTX_set_cert_cb(&context, show_certificate, &source_);
          return true;
        }),
        source_(std::move(source)) {}

 private:
  certificate_source source_;
};

template <class Web>
class listening final : public Web {
 public:
  template <class... Arguments>
  explicit listening(io::descriptor socket, Arguments... arguments) : Web(std::move(arguments)...) {
    ::fcntl(socket.get(), F_SETFL, 0);  // the library gives up at an accept that would block
    this->svr_sock_ = socket.release();
  }
};

}  // namespace

std::unique_ptr<httplib::Server> make_web(certificate_source certificate, io::descriptor socket) {
  if (!certificate) return std::make_unique<listening<httplib::Server>>(std::move(socket));
  return std::make_unique<listening<secured_web>>(std::move(socket), std::move(certificate));
}

std::string certificate_of(const httplib::Request& request) {
  if (request.ssl == nullptr || SSL_get_verify_result(request.ssl) != X509_V_OK) return {};
  const auto* shown = SSL_get0_peer_certificate(request.ssl);
  return shown != nullptr ? tls::distinguished_name(*X509_get_subject_name(shown)) : std::string();
}

}  // namespace troupe::http
