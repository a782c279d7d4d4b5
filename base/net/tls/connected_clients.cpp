#include "base/net/tls/connected_clients.hpp"

#include <openssl/ssl.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <mutex>

#include "base/net/tls/distinguished_name.hpp"

namespace troupe::tls {

namespace {

struct client_counts {
  /// It is never destroyed, because a thread may free a connection while the process exits.
  static client_counts& of_process() {
    static auto* all = new client_counts;
    return *all;
  }

  std::mutex mutex;
  clients_by_issuer connections;
};

/// The connection owns it.
class counted_client {
 public:
  explicit counted_client(const X509& certificate)
      : issuer_(distinguished_name(*X509_get_issuer_name(&certificate))), identity_(identity_of(certificate)) {
    auto& counts = client_counts::of_process();
    const std::lock_guard lock(counts.mutex);
    ++counts.connections[issuer_][identity_];
  }
  ~counted_client() {
    auto& counts = client_counts::of_process();
    const std::lock_guard lock(counts.mutex);
    auto& identities = counts.connections[issuer_];
    if (--identities[identity_] == 0) identities.erase(identity_);
    if (identities.empty()) counts.connections.erase(issuer_);
  }
  counted_client(const counted_client&) = delete;
  counted_client& operator=(const counted_client&) = delete;

 private:
  std::string issuer_;
  std::string identity_;
};

}  // namespace

void count_client(SSL& ssl) {
  const auto release = [](void*, void* owned, CRYPTO_EX_DATA*, int, long, void*) {
    delete static_cast<counted_client*>(owned);
  };
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, release);
  const auto* certificate = SSL_get0_peer_certificate(&ssl);
  if (certificate == nullptr) return;
  auto client = std::make_unique<counted_client>(*certificate);
  if (SSL_set_ex_data(&ssl, index, client.get()) != 1) return;
  [[maybe_unused]] const auto* owned_by_connection = client.release();
}

clients_by_issuer connected_clients() {
  auto& counts = client_counts::of_process();
  const std::lock_guard lock(counts.mutex);
  clients_by_issuer listed;
  for (const auto& [issuer, identities] : counts.connections) {
    if (listed.size() == max_listed_issuers) break;
    auto& to = listed[issuer];
    std::copy_n(identities.begin(), std::min(identities.size(), max_listed_identities), std::inserter(to, to.end()));
  }
  return listed;
}

}  // namespace troupe::tls
