#include "actors/tls/certificates.hpp"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <ctime>
#include <fstream>
#include <stdexcept>

#include "actors/io/tls_stream.hpp"
#include "actors/tls/tickets.hpp"

namespace troupe::tls {
namespace {

constexpr int warn_days_before = 30;
constexpr std::int64_t seconds_a_day = 24 * 3600;

[[noreturn]] void fail(const std::filesystem::path& file, const std::string& what) {
  throw std::runtime_error(file.string() + ": " + what);
}

void check_readable(const std::filesystem::path& file, const char* what) {
  std::ifstream in(file);
  if (!in) fail(file, "cannot be read: " + std::generic_category().message(errno));
  std::string line;
  while (std::getline(in, line))
    if (line.starts_with("-----BEGIN ")) return;
  fail(file, fmt::format("holds no {} in PEM form. Of a Java key store: `keytool -importkeystore -srckeystore {} "
                         "-destkeystore store.p12 -deststoretype pkcs12`, then `openssl pkcs12 -in store.p12 -nodes "
                         "-out store.pem`",
                         what, file.filename().string()));
}

/// A node has nobody who could be asked for it.
int no_password(char*, int, int, void*) { return 0; }

void ask_for_certificates(SSL_CTX* c, const settings& s) {
  check_readable(s.authorities, "certificate");
  if (SSL_CTX_load_verify_file(c, s.authorities.c_str()) != 1)
    fail(s.authorities, "holds no good certificates: " + io::last_tls_complaint());
  SSL_CTX_set_client_CA_list(c, SSL_load_client_CA_file(s.authorities.c_str()));
  const int fail_without = s.of_clients == demand::need ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
  SSL_CTX_set_verify(c, SSL_VERIFY_PEER | fail_without, nullptr);
}

/// Links live long, and each is a new session. Who closes one says no goodbye: frames have a length.
void fit_for_links(SSL_CTX* c) {
  SSL_CTX_set_session_cache_mode(c, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(c, 0);
  SSL_CTX_set_options(c, SSL_OP_NO_TICKET | SSL_OP_IGNORE_UNEXPECTED_EOF);
}

}  // namespace

std::int64_t end_of(const X509* certificate) {
  std::tm end{};
  return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1 ? ::timegm(&end) : 0;
}

std::string remark_on_expiry(const std::filesystem::path& file, std::int64_t ends_s) {
  if (ends_s == 0) return {};
  const auto left_s = ends_s - std::time(nullptr);
  if (left_s < 0) return fmt::format("the certificate in {} has expired: others will refuse it", file.string());
  const auto days = left_s / seconds_a_day;
  if (days >= warn_days_before) return {};
  return fmt::format("the certificate in {} expires in {} days", file.string(), days);
}

loaded load(const settings& s, other_end who) {
  ERR_clear_error();
  const auto* method = who == other_end::node ? TLS_method() : TLS_server_method();
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(method), SSL_CTX_free);
  if (!context) throw std::runtime_error("OpenSSL does not start: " + io::last_tls_complaint());
  auto* c = context.get();
  SSL_CTX_set_min_proto_version(c, TLS1_2_VERSION);
  SSL_CTX_set_mode(c, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_options(c, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_default_passwd_cb(c, no_password);

  check_readable(s.certificate, "certificate");
  if (SSL_CTX_use_certificate_chain_file(c, s.certificate.c_str()) != 1)
    fail(s.certificate, "holds no good certificate: " + io::last_tls_complaint());
  check_readable(s.key, "key");
  // OpenSSL compares a key only with a certificate of the same type: an RSA key beside an EC certificate loads without an error.
  if (SSL_CTX_use_PrivateKey_file(c, s.key.c_str(), SSL_FILETYPE_PEM) != 1 || SSL_CTX_check_private_key(c) != 1) {
    const auto why = io::last_tls_complaint();
    fail(s.key, "holds no key of that certificate without a password (`openssl pkey` takes one away): " + why);
  }
  if (s.of_clients != demand::none) ask_for_certificates(c, s);
  if (who == other_end::node)
    fit_for_links(c);
  else
    give_tickets(*c, s.of_clients, s.ticket_secret);

  loaded result{context, {}, end_of(SSL_CTX_get0_certificate(c))};
  result.warning = remark_on_expiry(s.certificate, result.ends_s);
  return result;
}

}  // namespace troupe::tls
