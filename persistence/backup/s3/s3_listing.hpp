#pragma once
/// The files of a repository in S3, from the pages of a listing, and what follows from them. Pure.

#include <map>

#include "persistence/backup/s3/s3_reply.hpp"
#include "persistence/backup/s3/s3_signature.hpp"

namespace troupe::backup {

class s3_listing {
 public:
  /// With `as_of_ms`, the listing has the versions that were current at that time.
  s3_listing(std::string prefix, std::int64_t as_of_ms);

  /// The request for the next page; empty after the last one.
  const s3_query& query() const { return query_; }
  /// Throws persistence::storage_error.
  void add_page(const s3_reply&);

  std::vector<std::string> names() const;
  /// Empty if the file is absent, or if this is not a listing of versions.
  std::string version_of(const std::string& name) const;
  /// The name under which a download gives the version.
  const std::string& version_parameter() const { return version_parameter_; }
  /// UINT64_MAX if the size is not known, so that such a file is downloaded alone.
  std::uint64_t bytes_of(const std::string& name) const;

 private:
  struct object {
    std::uint64_t bytes = UINT64_MAX;
    std::int64_t modified_ms = 0;
    std::string version;
    bool deleted = false;
  };
  void add_object(const std::string& key, const s3_reply& entry);

  std::string prefix_;
  std::int64_t as_of_ms_;
  s3_query query_;
  std::string version_parameter_ = "versionId";
  std::map<std::string, object> objects_;
};

/// Empty unless the key is directly below the prefix.
std::string s3_name_in(const std::string& prefix, const std::string& key);

/// True if a rule of the bucket's lifecycle configuration expires the noncurrent versions below the prefix.
bool expires_old_versions(const s3_reply& lifecycle, const std::string& prefix);

}  // namespace troupe::backup
