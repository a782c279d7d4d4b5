#pragma once
/// Revokes the certificates of a directory. DIR/ca.crl has a revocation list of each CA, for the key `tls-crl`.

#include <string>
#include <vector>

#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/certificates/issued_record.hpp"

namespace troupe::tools::deployment {

inline const std::string revocation_file = "ca.crl";

/// Whether ca.crl names the first certificate in this PEM text.
bool is_revoked(const ca_files&, const std::string& pem);

struct revoked_certificate {
  std::string subject;
  std::string serial;                          ///< hexadecimal
  std::vector<std::filesystem::path> files{};  ///< in the CA's directory, which still hold it
  bool was_listed = false;                     ///< by an earlier run
};

struct revocation_result {
  std::vector<revoked_certificate> revoked{};
  std::vector<std::string> failures{};  ///< as `unlisted_revocations` returns them
};

/// Whether an argument of `revoke` is a path, and not a name.
bool is_certificate_path(const std::string& argument);

/// An argument is a name, which stands for all certificates issued for it, or a file with one certificate. All certificates with the
/// same key as one of those are revoked too. Throws usage_error, and then changes nothing.
revocation_result revoke(const std::filesystem::path& directory, const std::vector<std::string>& names_or_files);

/// Adds the record and the lists of another copy of the directory. The revocations of each copy then cover the certificates of both.
/// The file may be missing. Returns the certificates that neither copy had listed.
std::vector<revoked_certificate> merge_revocations(const std::filesystem::path& directory, const issued_record&,
                                                   const std::filesystem::path& other_list_file);

/// A message with a remedy for each certificate of a trusted CA that is revoked, although ca.crl does not name it.
std::vector<std::string> unlisted_revocations(const std::filesystem::path& directory, const issued_record&);

}  // namespace troupe::tools::deployment
