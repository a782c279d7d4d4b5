#pragma once
/// Requests to one S3 bucket: signed, and repeated during an outage.

#include "persistence/backup/s3/s3_credentials.hpp"

namespace troupe::backup {

struct s3_request {
  std::string method;
  std::string key{};  ///< empty: the bucket
  s3_query query{};
  http_headers headers{};
  std::string_view body{};
  std::filesystem::path download_to{};  ///< empty: the body of the response is returned
  bool missing_ok = false;              ///< status 404 is not an error
  bool retry = true;                    ///< false for housekeeping, which must not delay the backups
  bool refusal_ok = false;              ///< the caller judges each response but that of an outage
};

/// How long to wait after so many failed attempts, the first of which began `elapsed_ms` ago. Nothing: give up.
std::optional<std::int64_t> s3_retry_pause_ms(int attempts, std::int64_t elapsed_ms);

class s3_client {
 public:
  /// Throws std::invalid_argument.
  explicit s3_client(const target_options&);

  const s3_location& location() const { return location_; }
  /// Begins the first attempt, for a later `send`. Null if the credentials are unavailable just now.
  std::unique_ptr<http_transfer> start_early(const s3_request&);
  /// Throws persistence::storage_error.
  http_response send(const s3_request&, std::unique_ptr<http_transfer> started = nullptr);

 private:
  std::unique_ptr<http_transfer> start(const s3_request&);
  std::string describe(const s3_request&) const;
  void require_success(const s3_request&, const http_response&);
  void check_cancelled(const std::string& what) const;

  target_options options_;
  s3_location location_;
  http_session session_;
  s3_credential_source credentials_;
};

}  // namespace troupe::backup
