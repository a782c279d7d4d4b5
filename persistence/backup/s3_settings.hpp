#pragma once
/// Where an S3 repository is, and the keys for it. What the options leave open comes from the environment variables of the AWS
/// tools. No instance metadata service is ever asked.

#include <filesystem>
#include <string>

#include "persistence/backup/target.hpp"

namespace troupe::backup {

struct s3_location {
  std::string bucket;
  std::string prefix;      ///< empty, or with a slash at its end
  std::string bucket_url;  ///< without a slash at its end
  std::string region;
  std::string ca_file;  ///< empty: the CA certificates of the system
};
/// Throws std::invalid_argument.
s3_location locate_s3(const s3_options&);

struct s3_credentials {
  std::string access_key, secret_key;
  std::string session_token;  ///< of temporary keys
};
/// From `file` if it is not empty; else from the environment, or from the shared credentials file.
/// Throws persistence::storage_error.
s3_credentials load_s3_credentials(const std::filesystem::path& file);

}  // namespace troupe::backup
