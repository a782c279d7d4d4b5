#pragma once
/// AWS Signature Version 4 for S3, and its encoding of URLs. Pure.
///
/// libcurl can sign, but differently from release to release: 8.14 refuses CURLOPT_PATH_AS_IS, and signs "%2B" as a blank.

#include "persistence/backup/s3/s3_http.hpp"

namespace troupe::backup {

struct s3_credentials {
  std::string access_key, secret_key;
  std::string session_token{};  ///< of temporary keys
};

using s3_query = std::map<std::string, std::string>;

/// "a=1&b=2", sorted and encoded.
std::string s3_query_text(const s3_query&);
/// In the canonical form, so that the bytes that are sent are those that are signed.
std::string s3_url(const std::string& bucket_url, std::string_view key, const s3_query&);
/// Undoes the percent-encoding of a listing, in which a plus is a blank.
std::string s3_url_decoded(std::string_view);

/// Adds `authorization` and the headers that it needs, and signs all headers. The URL comes from s3_url().
void sign_s3_request(http_request&, const s3_credentials&, const std::string& region, std::int64_t now_ms);

}  // namespace troupe::backup
