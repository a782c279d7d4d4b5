#pragma once
/// Where an S3 repository is, and how its objects are stored. What the options leave open comes from the environment variables of
/// the AWS tools.

#include <initializer_list>
#include <string>

#include "persistence/backup/repository/target.hpp"
#include "persistence/backup/s3/s3_http.hpp"

namespace troupe::backup {

struct aws_variables {
  std::function<std::string(const char* name)> get;  ///< empty: the variable is not set
  /// The value of the first variable that is set.
  std::string first(std::initializer_list<const char*> names, const std::string& fallback = {}) const;
};
aws_variables process_variables();

struct s3_location {
  std::string bucket;
  std::string prefix;      ///< empty, or with a slash at its end
  std::string bucket_url;  ///< without a slash at its end
  std::string region;
  std::string ca_file;  ///< empty: the CA certificates of the system
};
/// Throws std::invalid_argument.
s3_location locate_s3(const s3_options&, const aws_variables&);
std::string amazon_host(const std::string& service, const std::string& region);

/// True for the small files that are overwritten again and again, and whose earlier versions no restore needs.
bool is_status_file(std::string_view name);
/// The headers of server-side encryption and Object Lock, for the request that creates this file.
http_headers s3_object_headers(const s3_options&, std::string_view name, std::int64_t now_ms);

}  // namespace troupe::backup
