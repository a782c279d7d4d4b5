#include "base/net/tls/trust.hpp"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <mutex>
#include <ranges>
#include <set>

#include "base/net/tls/tickets.hpp"

namespace troupe::tls {
namespace {

/// The fingerprints of the trusted CAs that have verified a certificate. They outlast the contexts, which each renewal replaces.
class used_authorities {
 public:
  static used_authorities& of_process() {
    static used_authorities all;
    return all;
  }
  void add(std::string fingerprint) {
    const std::lock_guard lock(mutex_);
    fingerprints_.insert(std::move(fingerprint));
  }
  bool contains(const std::string& fingerprint) const {
    const std::lock_guard lock(mutex_);
    return fingerprints_.contains(fingerprint);
  }

 private:
  mutable std::mutex mutex_;
  std::set<std::string> fingerprints_;
};

int index_of_trust() {
  const auto release = [](void*, void* owned, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<trust*>(owned); };
  static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, release);
  return index;
}

struct admitted_chain {
  std::vector<certificate_id> ids;
  std::string trusted_ca;  ///< its fingerprint
};

int index_of_admitted_chain() {
  const auto release = [](void*, void* owned, CRYPTO_EX_DATA*, int, long, void*) {
    delete static_cast<admitted_chain*>(owned);
  };
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, release);
  return index;
}

/// Null if the other end has presented no certificate.
const admitted_chain* admitted_chain_of(const SSL& ssl) {
  if (SSL_get0_peer_certificate(&ssl) == nullptr) return nullptr;
  return static_cast<const admitted_chain*>(SSL_get_ex_data(&ssl, index_of_admitted_chain()));
}

certificate_ptr share_certificate(X509* certificate) {
  X509_up_ref(certificate);
  return own_certificate(certificate);
}

std::vector<certificate_ptr> certificates_in(const STACK_OF(X509) * chain) {
  std::vector<certificate_ptr> all;
  all.reserve(std::max(sk_X509_num(chain), 0));
  for (int i = 0; i < sk_X509_num(chain); ++i) all.push_back(share_certificate(sk_X509_value(chain, i)));
  return all;
}

bool chain_has_purpose(const STACK_OF(X509) * chain, int purpose) {
  for (int i = 0; i < sk_X509_num(chain); ++i)
    if (X509_check_purpose(sk_X509_value(chain, i), purpose, i == 0 ? 0 : 1) <= 0) return false;
  return true;
}

/// A callback for X509_verify_cert that tolerates a chain for servers only in place of a client's.
int accept_server_certificate(int is_ok, X509_STORE_CTX* check) {
  if (is_ok == 1 || X509_STORE_CTX_get_error(check) != X509_V_ERR_INVALID_PURPOSE) return is_ok;
  if (!chain_has_purpose(X509_STORE_CTX_get0_chain(check), X509_PURPOSE_SSL_SERVER)) return 0;
  X509_STORE_CTX_set_error(check, X509_V_OK);
  return 1;
}

/// Returns its fingerprint. If the other end's own certificate is trusted, OpenSSL leaves the untrusted CAs above it in the chain.
std::string trust_anchor_of(const std::vector<certificate_ptr>& chain, const trust& known) {
  for (const auto& one : std::views::reverse(chain))
    if (auto fingerprint = fingerprint_of(*one); known.chains_of_cas.contains(fingerprint)) return fingerprint;
  return fingerprint_of(*chain.back());
}

/// Replaces OpenSSL's call of X509_verify_cert. OpenSSL's own check of revocation would reject every certificate of a CA whose list is
/// missing or outdated, and reads only one list of each CA.
int verify_other_end(X509_STORE_CTX* check, void* attached) {
  const auto& known = *static_cast<const trust*>(attached);
  auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  if (known.who == other_end::node && SSL_is_server(ssl) == 1)
    X509_STORE_CTX_set_verify_cb(check, accept_server_certificate);
  bool is_valid = X509_verify_cert(check) == 1;
  if (is_valid) {
    const auto chain = certificates_in(X509_STORE_CTX_get0_chain(check));
    const auto trusted_ca = trust_anchor_of(chain, known);
    is_valid = admit_chain(*ssl, chain, trusted_ca);
    if (is_valid) {
      used_authorities::of_process().add(trusted_ca);
    } else {
      X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
    }
  }
  // The HTTP port looks at the result of the verification after the handshake.
  return is_valid || known.who == other_end::http ? 1 : 0;
}

}  // namespace

bool other_ca::was_used() const { return used_authorities::of_process().contains(fingerprint); }

std::vector<certificate_id> ids_of(const std::vector<certificate_ptr>& certificates) {
  std::vector<certificate_id> ids;
  ids.reserve(certificates.size());
  for (const auto& one : certificates) ids.emplace_back(*one);
  return ids;
}

bool admit_chain(SSL& ssl, const std::vector<certificate_ptr>& chain, const std::string& trusted_ca) {
  const auto& known = trust_of(*SSL_get_SSL_CTX(&ssl));
  if (!known.revoked) return true;
  auto admitted = std::make_unique<admitted_chain>(ids_of(chain), trusted_ca);
  auto& ids = admitted->ids;
  if (const auto above = known.chains_of_cas.find(trusted_ca); above != known.chains_of_cas.end())
    ids.insert(ids.end(), above->second.begin(), above->second.end());
  if (known.revoked->current()->revokes_any(ids)) return false;
  // A full handshake may follow a ticket that OpenSSL has rejected after this check.
  const auto* of_ticket = static_cast<admitted_chain*>(SSL_get_ex_data(&ssl, index_of_admitted_chain()));
  if (SSL_set_ex_data(&ssl, index_of_admitted_chain(), admitted.get()) != 1) return false;
  [[maybe_unused]] const auto* owned_by_connection = admitted.release();
  delete of_ticket;
  return true;
}

bool is_revoked(const SSL& ssl) {
  const auto* admitted = admitted_chain_of(ssl);
  return admitted != nullptr && trust_of(*SSL_get_SSL_CTX(&ssl)).revoked->current()->revokes_any(admitted->ids);
}

bool has_lost_ca(const SSL& ssl, const SSL_CTX& current) {
  const auto* admitted = admitted_chain_of(ssl);
  const auto& now = trust_of(current);
  if (admitted == nullptr || now.chains_of_cas.contains(admitted->trusted_ca)) return false;
  const auto& then = trust_of(*SSL_get_SSL_CTX(&ssl)).authorities;
  const auto former = std::ranges::find(then, admitted->trusted_ca, [](const auto& ca) { return fingerprint_of(*ca); });
  return former == then.end() || std::ranges::none_of(now.authorities, [&](const certificate_ptr& ca) {
           return X509_subject_name_cmp(ca.get(), former->get()) == 0 &&
                  EVP_PKEY_eq(X509_get0_pubkey(ca.get()), X509_get0_pubkey(former->get())) == 1;
         });
}

void attach_trust(SSL_CTX& context, trust known) {
  auto kept = std::make_unique<trust>(std::move(known));
  if (SSL_CTX_set_ex_data(&context, index_of_trust(), kept.get()) != 1) throw std::bad_alloc();
  SSL_CTX_set_cert_verify_callback(&context, verify_other_end, kept.release());
}

const trust& trust_of(const SSL_CTX& context) {
  return *static_cast<const trust*>(SSL_CTX_get_ex_data(&context, index_of_trust()));
}

bool is_for_servers_only(const SSL& ssl) {
  return SSL_is_server(&ssl) == 1 && !chain_has_purpose(SSL_get0_verified_chain(&ssl), X509_PURPOSE_SSL_CLIENT);
}

/// A full handshake has recorded its CA in verify_other_end.
void record_use_of_ca(const SSL& ssl) {
  if (auto fingerprint = ca_in_ticket(ssl); !fingerprint.empty())
    used_authorities::of_process().add(std::move(fingerprint));
}

std::string fingerprint_of(const X509& certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  if (X509_digest(&certificate, EVP_sha256(), digest.data(), &size) != 1) return {};
  return {reinterpret_cast<const char*>(digest.data()), size};
}

}  // namespace troupe::tls
