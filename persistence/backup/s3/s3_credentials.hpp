#pragma once
/// The keys for S3: fixed ones from a file or the environment, or those of a role, which are renewed before they expire.
/// The instance metadata service is asked only with s3_options::instance_role, because outside EC2 its address may be anybody's.

#include <optional>

#include "persistence/backup/s3/s3_settings.hpp"
#include "persistence/backup/s3/s3_signature.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::backup {

/// The same request may succeed later.
class s3_outage : public persistence::storage_error {
 public:
  using storage_error::storage_error;
};

struct role_credentials {
  s3_credentials keys;
  std::int64_t expires_ms = 0;
};

class s3_credential_source {
 public:
  using sender = std::function<http_response(const http_request&)>;
  /// The sender is this class's only access to the network.
  s3_credential_source(s3_options, aws_variables, sender);

  /// Files are read each time, because they are rotated. If a renewal fails, the old keys serve until they expire.
  /// Throws s3_outage or persistence::storage_error.
  s3_credentials current(std::int64_t now_ms);
  /// For keys that S3 has rejected. Returns true if the next call of `current` asks for new ones.
  bool discard();

 private:
  std::optional<s3_credentials> fixed_keys() const;
  role_credentials ask_for_role() const;
  role_credentials ask_sts(const std::filesystem::path& token_file) const;
  role_credentials ask_container(const std::string& url) const;
  role_credentials ask_instance() const;
  std::string body_of(const http_request&, const std::string& remedy) const;

  s3_options options_;
  aws_variables variables_;
  sender send_;
  std::optional<role_credentials> role_;
  std::int64_t renew_at_ms_ = 0;
};

}  // namespace troupe::backup
