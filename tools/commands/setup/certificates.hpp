#pragma once
/// A CA in a directory, and the certificates that it issues.

#include <filesystem>
#include <string>
#include <vector>

namespace troupe::tools::setup {

inline constexpr int ca_days = 3650;
inline constexpr int default_days = 365;

/// The contents of ca.pem and ca.key, and their directory.
struct ca_files {
  std::filesystem::path directory;
  std::string certificate;
  std::string key;
};

/// The key of a revoked certificate is never kept.
enum class existing_key { keep, replace };

bool is_ip_address(const std::string&);

/// A common name has at most 64 characters. It is a client's identity, so a longer name ends in its hash to stay unique.
std::string common_name(const std::string& name);

/// Throws usage_error if a certificate cannot have this validity.
void check_days(const std::string& command, int days);

/// Throws usage_error if the directory has no CA.
ca_files read_ca(const std::filesystem::path& directory);

/// Creates a CA only if the directory has neither ca.pem nor ca.key. Throws usage_error if they do not match.
ca_files read_or_create_ca(const std::filesystem::path& directory);

/// The first name is the subject.
/// The certificate and its key share one file, so that a node never reads a certificate with the key of another one.
void write_certificate(const std::filesystem::path& file, const ca_files&, const std::vector<std::string>& names,
                       int days, existing_key);

}  // namespace troupe::tools::setup
