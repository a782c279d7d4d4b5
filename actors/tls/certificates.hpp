#pragma once
/// The PEM files of a port with TLS, as OpenSSL wants them.

#include <openssl/types.h>

#include <filesystem>
#include <memory>
#include <string>

namespace troupe::tls {

/// Whether a client has to show a certificate.
enum class demand : std::uint8_t {
  none,  ///< it is not asked for one
  want,  ///< one that it shows must be good
  need,
};

struct settings {
  std::filesystem::path certificate;  ///< the node's own, then those between it and the authority
  std::filesystem::path key;          ///< may be the same file
  std::filesystem::path authorities;  ///< who signs certificates of clients; empty if nobody is asked for one
  demand of_clients = demand::none;
  std::string ticket_secret;  ///< that nodes share, so that a client takes up its session at any of them; may be empty
};

/// Who is at the other end.
enum class other_end : std::uint8_t {
  client,
  node,  ///< either end dials, and both show a certificate of the authorities
};

struct loaded {
  std::shared_ptr<SSL_CTX> context;
  std::string warning;      ///< one line: the certificate has expired, or soon will; empty: nothing
  std::int64_t ends_s = 0;  ///< the certificate, in seconds since 1970
};

/// Throws std::runtime_error that names the file and what is wrong with it.
loaded load(const settings&, other_end = other_end::client);

std::int64_t end_of(const X509*);  ///< in seconds since 1970

/// One line for the log if it has expired, or soon will; empty: neither.
std::string remark_on_expiry(const std::filesystem::path&, std::int64_t ends_s);

}  // namespace troupe::tls
