#pragma once
/// Revokes certificates of the CA in a directory. Two files in that directory serve this:
///
///   issued.crt   every certificate that the CA has issued, without keys. A renewal overwrites NAME.pem, but the older certificate stays valid.
///   ca.crl       the revocation list, for the key `tls-crl`. The lists of former CAs stay in it.

#include <string>
#include <vector>

#include "tools/commands/setup/certificates.hpp"

namespace troupe::tools::setup {

inline const std::string revocation_file = "ca.crl";

/// Adds the first certificate in this PEM text to issued.crt, if the CA has signed it.
void record_issued(const ca_files&, const std::string& pem);

/// Whether ca.crl names the first certificate in this PEM text.
bool is_revoked(const ca_files&, const std::string& pem);

struct revoked_certificate {
  std::string subject;
  std::string serial;                          ///< hexadecimal
  std::vector<std::filesystem::path> files{};  ///< in the CA's directory, which still hold it
  bool was_listed = false;                     ///< by an earlier run
};

/// An argument is a name, which stands for all certificates issued for it, or a file with one certificate. All certificates with the
/// same key as one of those are revoked too. Throws usage_error, and then changes nothing.
std::vector<revoked_certificate> revoke(const ca_files&, const std::vector<std::string>& names_or_files);

}  // namespace troupe::tools::setup
