#pragma once
/// DIR/issued.jsonl, the record of all certificates of a directory. A renewal overwrites NAME.pem, but the older certificate stays valid.

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/common/held_lock.hpp"
#include "tools/deployment/certificates/issued_record.hpp"

namespace troupe::tools::deployment {

inline const std::string issued_file = "issued.jsonl";

/// Held while a command changes the record or the revocation list, so that commands do not lose each other's entries.
struct issued_lock : held_lock {
  explicit issued_lock(const std::filesystem::path& directory);
};

/// The entry for a certificate that this command has just issued. Nothing if the text has none.
std::optional<issued_certificate> issued_entry(const std::string& pem);

/// The entry for the first certificate in a key store, if a CA in DIR/ca.pem has issued it. Throws usage_error if the file is unreadable.
std::optional<issued_certificate> issued_entry_of_file(const std::filesystem::path& directory,
                                                       const std::filesystem::path& file);

/// Adds the certificates in the directory's PEM files to the record, and returns those files by the certificate's id.
std::map<std::string, std::vector<std::filesystem::path>> add_certificate_files(const std::filesystem::path& directory,
                                                                                issued_record&);

/// `file` is named in the usage_error.
issued_record parse_issued(const std::string& text, const std::filesystem::path& file);

/// Changes nothing. The result includes the certificates of earlier releases, which had no such file.
issued_record read_issued(const std::filesystem::path& directory);

/// The record must include what `read_issued` has returned under this lock.
void write_issued(const std::filesystem::path& directory, const issued_record&, const issued_lock&);

}  // namespace troupe::tools::deployment
