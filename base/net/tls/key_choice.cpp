#include "base/net/tls/key_choice.hpp"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <tuple>

#include "base/net/tls/certificates.hpp"

namespace troupe::tls {
namespace {

using identity_list = std::vector<own_identity>;

/// The context owns the list, because a connection may keep the context alive after a reload.
int index_of_identities() {
  const auto release = [](void*, void* list, CRYPTO_EX_DATA*, int, long, void*) {
    delete static_cast<identity_list*>(list);
  };
  static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, release);
  return index;
}

int present_best_identity(SSL* ssl, void*) {
  const auto& own = presented_identity(*SSL_get_SSL_CTX(ssl), SSL_is_server(ssl) == 1 ? role::server : role::client);
  SSL_certs_clear(ssl);
  if (SSL_use_cert_and_key(ssl, own.chain.front().get(), own.key.get(), nullptr, 1) != 1) return 0;
  for (std::size_t i = 1; i < own.chain.size(); ++i)
    if (SSL_add1_chain_cert(ssl, own.chain[i].get()) != 1) return 0;
  return 1;
}

bool is_valid_now(const X509* certificate) {
  const auto now = std::time(nullptr);
  return ASN1_TIME_cmp_time_t(X509_get0_notBefore(certificate), now) <= 0 && now < end_of(certificate);
}

}  // namespace

const own_identity& best_identity(const identity_list& not_empty, role as) {
  const int purpose = as == role::server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT;
  return *std::ranges::max_element(not_empty, {}, [&](const own_identity& one) {
    auto* certificate = one.chain.front().get();
    return std::tuple(X509_check_purpose(certificate, purpose, 0) == 1, is_valid_now(certificate), end_of(certificate));
  });
}

void choose_at_each_handshake(SSL_CTX& context, identity_list not_empty) {
  if (not_empty.size() > 1) SSL_CTX_set_cert_cb(&context, present_best_identity, nullptr);
  auto kept = std::make_unique<identity_list>(std::move(not_empty));
  if (SSL_CTX_set_ex_data(&context, index_of_identities(), kept.get()) != 1) throw std::bad_alloc();
  std::ignore = kept.release();
}

const own_identity& presented_identity(const SSL_CTX& context, role as) {
  return best_identity(*static_cast<const identity_list*>(SSL_CTX_get_ex_data(&context, index_of_identities())), as);
}

bool has_server_certificate(const SSL_CTX& context) {
  return X509_check_purpose(presented_identity(context, role::server).chain.front().get(), X509_PURPOSE_SSL_SERVER,
                            0) == 1;
}

}  // namespace troupe::tls
