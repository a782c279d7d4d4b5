#include "persistence/backup/s3_settings.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <initializer_list>
#include <sstream>
#include <stdexcept>

#include "persistence/store/file_io.hpp"

namespace troupe::backup {

namespace {

/// `configured`, or else the first of the environment variables that is set.
std::string setting_or_environment(const std::string& configured, std::initializer_list<const char*> variables) {
  if (!configured.empty()) return configured;
  for (const auto* name : variables)
    if (const auto* value = std::getenv(name); value != nullptr && *value != '\0') return value;
  return {};
}

bool fits_host_name(const std::string& text) {
  const auto allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_'; };
  return !text.empty() && std::all_of(text.begin(), text.end(), allowed);
}

std::string without_blanks(const std::string& text) {
  const auto begin = text.find_first_not_of(" \t\r");
  return begin == std::string::npos ? "" : text.substr(begin, text.find_last_not_of(" \t\r") - begin + 1);
}

/// The format of ~/.aws/credentials. Lines before the first section count for every profile.
s3_credentials read_credentials_file(const std::filesystem::path& file) {
  constexpr std::size_t longest_file = 256 << 10;
  auto profile = setting_or_environment({}, {"AWS_PROFILE"});
  if (profile.empty()) profile = "default";
  std::istringstream lines(persistence::read_at(persistence::open_file(file, O_RDONLY), file, longest_file, 0));
  s3_credentials out;
  bool in_profile = true;
  for (std::string line; std::getline(lines, line);) {
    line = without_blanks(line);
    if (line.starts_with('[')) in_profile = line == "[" + profile + "]";
    const auto equals = line.find('=');
    if (!in_profile || equals == std::string::npos) continue;
    const auto key = without_blanks(line.substr(0, equals));
    const auto value = without_blanks(line.substr(equals + 1));
    if (key == "aws_access_key_id") out.access_key = value;
    if (key == "aws_secret_access_key") out.secret_key = value;
    if (key == "aws_session_token") out.session_token = value;
  }
  if (out.access_key.empty() || out.secret_key.empty())
    throw persistence::storage_error(file.string() + ": aws_access_key_id or aws_secret_access_key is missing in [" +
                                     profile + "]; add both, or choose another profile with AWS_PROFILE");
  return out;
}

}  // namespace

s3_location locate_s3(const s3_options& options) {
  s3_location out;
  const auto rest = options.url.substr(std::string_view("s3://").size());
  const auto slash = rest.find('/');
  out.bucket = rest.substr(0, slash);
  if (!fits_host_name(out.bucket))
    throw std::invalid_argument("'" + options.url + "' has no valid bucket name; write s3://bucket/prefix");
  if (slash != std::string::npos) out.prefix = rest.substr(slash + 1);
  if (!out.prefix.empty() && !out.prefix.ends_with('/')) out.prefix += '/';

  out.region = setting_or_environment(options.region, {"AWS_REGION", "AWS_DEFAULT_REGION"});
  if (out.region.empty()) out.region = "us-east-1";
  if (!fits_host_name(out.region))
    throw std::invalid_argument("'" + out.region + "' is not an S3 region; one looks like eu-central-1");
  out.ca_file = setting_or_environment(options.ca_file.string(), {"AWS_CA_BUNDLE"});

  auto endpoint = setting_or_environment(options.endpoint, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  if (endpoint.empty()) {
    const auto host = "s3." + out.region + (out.region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
    // Amazon's wildcard certificate does not cover a bucket name with dots.
    const bool in_path = out.bucket.find('.') != std::string::npos;
    out.bucket_url = in_path ? "https://" + host + "/" + out.bucket : "https://" + out.bucket + "." + host;
    return out;
  }
  if (!endpoint.starts_with("https://") && !endpoint.starts_with("http://"))
    throw std::invalid_argument("the S3 endpoint '" + endpoint + "' must begin with https:// or http://");
  while (endpoint.ends_with('/')) endpoint.pop_back();
  out.bucket_url = endpoint + "/" + out.bucket;
  return out;
}

s3_credentials load_s3_credentials(const std::filesystem::path& file) {
  if (!file.empty()) return read_credentials_file(file);
  s3_credentials out{setting_or_environment({}, {"AWS_ACCESS_KEY_ID"}),
                     setting_or_environment({}, {"AWS_SECRET_ACCESS_KEY"}),
                     setting_or_environment({}, {"AWS_SESSION_TOKEN"})};
  if (!out.access_key.empty() && !out.secret_key.empty()) return out;
  if (const auto shared = setting_or_environment({}, {"AWS_SHARED_CREDENTIALS_FILE"}); !shared.empty())
    return read_credentials_file(shared);
  const auto home = setting_or_environment({}, {"HOME"});
  std::error_code ignored;
  if (!home.empty() && std::filesystem::exists(home + "/.aws/credentials", ignored))
    return read_credentials_file(home + "/.aws/credentials");
  throw persistence::storage_error(
      "no credentials for S3; set s3-credentials-file, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
}

}  // namespace troupe::backup
