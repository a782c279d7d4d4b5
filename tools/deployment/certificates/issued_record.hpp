#pragma once
/// The certificates that a directory has issued, and the names that it has revoked. Each deployment stores this record on the machines.
///
/// Copies of a directory issue and revoke without knowing of each other, so two records merge in any order, and without a clock: the
/// revocation of a name covers each certificate of that name whose issuer did not know of that revocation.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::tools::deployment {

struct issued_certificate {
  std::string id{};    ///< the CA and the serial number, as tls::certificate_id prints them
  std::string name{};  ///< the common name
  std::string subject{};
  std::string key{};              ///< a checksum of the public key
  std::set<std::string> after{};  ///< the ids of the earlier revocations of this name
  bool is_found = false;          ///< in a file, by a copy that may not have issued it, so `after` is only assumed
};

class issued_record {
 public:
  /// Throws std::runtime_error with a text that begins with the number of the line.
  static issued_record parse(const std::string& text);

  /// One line of JSON for each entry. Equal records have the same text.
  std::string text() const;

  /// Sets `after`, and returns the entry. A known certificate stays as it is.
  const issued_certificate& add(issued_certificate);

  /// `id` must be unique among all copies of the directory.
  void revoke_name(const std::string& name, const std::string& id);

  void merge(const issued_record&);

  bool has_name(const std::string& name) const;

  using selection = std::function<bool(const issued_certificate&)>;

  /// The selected certificates, and all others with the key of one of them.
  std::vector<issued_certificate> with_same_keys(const selection&) const;

  /// Whether the revocation of its name covers the certificate.
  bool is_revoked_by_name(const issued_certificate&) const;

 private:
  void merge_certificate(const issued_certificate&);

  std::map<std::string, issued_certificate> certificates_;    ///< by id
  std::map<std::string, std::set<std::string>> revocations_;  ///< the ids, by name
};

}  // namespace troupe::tools::deployment
