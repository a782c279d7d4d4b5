#include "persistence/backup/s3/s3_settings.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <stdexcept>

#include "base/clock.hpp"
#include "base/secret_file.hpp"
#include "persistence/backup/repository/heads.hpp"

namespace troupe::backup {

namespace {

bool fits_host_name(const std::string& text) {
  const auto allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_'; };
  return !text.empty() && std::all_of(text.begin(), text.end(), allowed);
}

std::string bucket_url_of(const s3_location& location, std::string endpoint, const std::string& addressing) {
  // Amazon's wildcard certificate does not cover a bucket name with dots.
  const bool in_host = addressing.empty() ? endpoint.empty() && location.bucket.find('.') == std::string::npos
                                          : addressing == "virtual-host";
  if (endpoint.empty()) endpoint = "https://" + amazon_host("s3", location.region);
  while (endpoint.ends_with('/')) endpoint.pop_back();
  if (!endpoint.starts_with("https://") && !endpoint.starts_with("http://"))
    throw std::invalid_argument("the S3 endpoint '" + endpoint + "' must begin with https:// or http://");
  if (!in_host) return endpoint + "/" + location.bucket;
  const auto host = host_of_url(endpoint);
  if (host.starts_with('[') || host.find_first_not_of("0123456789.") == std::string::npos)
    throw std::invalid_argument("virtual-host addressing needs a host name, but the S3 endpoint is '" + endpoint + "'");
  return endpoint.insert(endpoint.find("://") + 3, location.bucket + ".");
}

}  // namespace

std::string aws_variables::first(std::initializer_list<const char*> names, const std::string& fallback) const {
  for (const auto* name : names)
    if (auto value = get(name); !value.empty()) return value;
  return fallback;
}

aws_variables process_variables() {
  return {[](const char* name) {
    const auto* value = std::getenv(name);
    // A value that was filled from a file, such as a Kubernetes secret, often ends in a line feed.
    return secret_text(value == nullptr ? "" : value);
  }};
}

std::string amazon_host(const std::string& service, const std::string& region) {
  return service + "." + region + (region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
}

s3_location locate_s3(const s3_options& options, const aws_variables& variables) {
  s3_location out;
  const auto rest = options.url.substr(std::string_view("s3://").size());
  const auto slash = rest.find('/');
  out.bucket = rest.substr(0, slash);
  if (!fits_host_name(out.bucket))
    throw std::invalid_argument("'" + options.url + "' has no valid bucket name; write s3://bucket/prefix");
  if (slash != std::string::npos) out.prefix = rest.substr(slash + 1);
  if (!out.prefix.empty() && !out.prefix.ends_with('/')) out.prefix += '/';

  out.region =
      options.region.empty() ? variables.first({"AWS_REGION", "AWS_DEFAULT_REGION"}, "us-east-1") : options.region;
  if (!fits_host_name(out.region))
    throw std::invalid_argument("'" + out.region + "' is not an S3 region; one looks like eu-central-1");
  out.ca_file = options.ca_file.empty() ? variables.get("AWS_CA_BUNDLE") : options.ca_file.string();
  const auto endpoint =
      options.endpoint.empty() ? variables.first({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}) : options.endpoint;
  out.bucket_url = bucket_url_of(out, endpoint, options.addressing);
  return out;
}

bool is_status_file(std::string_view name) { return is_lease_name(name) || name == "proof.json"; }

http_headers s3_object_headers(const s3_options& options, std::string_view name, std::int64_t now_ms) {
  http_headers headers;
  if (!options.encryption.empty() || !options.kms_key.empty())
    headers["x-amz-server-side-encryption"] = options.encryption.empty() ? "aws:kms" : options.encryption;
  if (!options.kms_key.empty()) headers["x-amz-server-side-encryption-aws-kms-key-id"] = options.kms_key;
  if (options.lock_mode.empty() || is_status_file(name)) return headers;
  headers["x-amz-object-lock-mode"] = options.lock_mode == "compliance" ? "COMPLIANCE" : "GOVERNANCE";
  headers["x-amz-object-lock-retain-until-date"] = utc_text(now_ms + options.lock_for_ms);
  return headers;
}

}  // namespace troupe::backup
