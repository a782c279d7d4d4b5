#pragma once
/// A CA in a directory, and the certificates that it issues.

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "base/net/tls/key_store.hpp"
#include "tools/deployment/certificates/issued_record.hpp"
#include "tools/deployment/certificates/renewal.hpp"

namespace troupe::tools::deployment {

inline constexpr int ca_days = 3650;
inline constexpr int default_days = 365;

/// The contents of ca.pem and ca.key, and their directory.
struct ca_files {
  std::filesystem::path directory;
  std::string certificate;
  std::string key;
};

/// The key of a revoked certificate is never kept, and neither is that of a certificate of another CA.
enum class existing_key { keep, replace };

/// Some clients do not verify a server's name, and so take each holder of a server's certificate for a node.
enum class usage { client, client_and_server };

struct certificate_facts {
  std::string pem;
  std::string subject;
  std::string names;           ///< the host names and addresses
  std::int64_t expiry_ms = 0;  ///< since 1970
};

/// Throws std::runtime_error with `what` and OpenSSL's reason.
void require_openssl(bool worked, const std::string& what);

/// `write` calls one of OpenSSL's PEM_write_bio functions.
std::string written_pem(const std::function<int(BIO*)>& write);

/// The certificates in a PEM text, up to the first one that is malformed.
std::vector<certificate_facts> certificates_of(const std::string& pem);

/// Empty if the text has no certificate, or a malformed one.
std::vector<tls::certificate_ptr> parsed_certificates(const std::string& pem);

/// The certificates in DIR/ca.pem. The first one signs.
std::vector<tls::certificate_ptr> trusted_cas(const std::filesystem::path& directory);

/// False for the CA's own certificate.
bool is_issued_by(const tls::certificate_ptr& ca, const tls::certificate_ptr& issued);

/// Compares the first certificate in a PEM text with the names that it should have. This needs no key of the CA.
certificate_state state_of_certificate(const ca_files&, const std::string& pem, const std::vector<std::string>& names);

/// Splits an argument NAME or NAME=OTHER,OTHER.
std::vector<std::string> names_in_argument(const std::string&);

/// Warns if other users can read the CA's key, or if the CA expires within `days`. Returns for how many of these days a new certificate is
/// valid, which is negative if the CA has expired.
int check_ca(const ca_files&, int days);

bool is_ip_address(const std::string&);

/// A common name has at most 64 characters. It is a client's identity, so a longer name ends in its hash to stay unique.
std::string common_name(const std::string& name);

/// Throws usage_error if a certificate cannot have this validity.
void check_days(const std::string& command, int days);

/// Whether the key belongs to the first certificate.
bool is_key_of_ca(const ca_files&);

/// Throws usage_error if the directory has no CA.
ca_files read_ca(const std::filesystem::path& directory);

/// Writes nothing.
ca_files new_ca(const std::filesystem::path& directory);

/// Creates a CA only if the directory has neither ca.pem nor ca.key. Throws usage_error if they do not match.
ca_files read_or_create_ca(const std::filesystem::path& directory);

/// Returns the next content of the file, and writes nothing. The first name is the subject.
/// The certificate and its key share one file, so that a node never reads a certificate with the key of another one.
std::string issue_certificate(const std::filesystem::path& file, const ca_files&, const std::vector<std::string>& names,
                              int days, existing_key, usage);

using certificate_recorder = std::function<void(const issued_certificate&)>;

/// Issues a certificate, records it, and writes it. If `record_elsewhere` throws, nothing is written.
void write_certificate(const std::filesystem::path& file, const ca_files&, const std::vector<std::string>& names,
                       int days, existing_key, usage, const certificate_recorder& record_elsewhere = {});

}  // namespace troupe::tools::deployment
