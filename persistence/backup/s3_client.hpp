#pragma once
/// Requests to one S3 bucket over libcurl: signed with SigV4, and repeated after failures that may pass.
///
/// The libcurl of Debian 12 (7.88) signs the query string as it is written, and does not send x-amz-content-sha256. So the client
/// sorts and encodes the query itself, and supplies the hash of the payload.

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/backup/s3_settings.hpp"

namespace troupe::backup {

struct s3_request {
  std::string method;
  std::string key{};  ///< empty: the bucket
  std::map<std::string, std::string> query{};
  std::string_view body{};
  std::filesystem::path download_to{};  ///< empty: the body of the response is returned
  bool missing_ok = false;              ///< status 404 is not an error
};

struct s3_response {
  long status = 0;
  std::string body, etag;
};

class s3_client {
 public:
  /// Throws std::invalid_argument.
  explicit s3_client(const target_options&);
  ~s3_client();
  s3_client(const s3_client&) = delete;
  s3_client& operator=(const s3_client&) = delete;

  const s3_location& location() const { return location_; }
  /// `meanwhile` is called during the wait, and may send requests itself. Throws persistence::storage_error.
  s3_response send(const s3_request&, const std::function<void()>& meanwhile);

 private:
  class connection;
  class transfer;

  std::string url_of(const s3_request&) const;
  void check_cancelled(const std::string& what) const;

  target_options options_;
  s3_location location_;
  std::vector<std::unique_ptr<connection>> idle_;  ///< as many as requests were nested
};

/// Undoes the percent-encoding of a listing, in which a plus is a blank.
std::string s3_url_decoded(std::string_view);

}  // namespace troupe::backup
