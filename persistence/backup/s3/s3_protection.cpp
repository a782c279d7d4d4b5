#include "persistence/backup/s3/s3_protection.hpp"

#include "base/clock.hpp"
#include "base/text.hpp"
#include "persistence/backup/s3/s3_reply.hpp"

namespace troupe::backup {

protection_verdict test_s3_protection(s3_client& client, const s3_options& options) try {
  const std::string name = "protection-test.txt";
  const auto key = client.location().prefix + name;
  const auto headers = s3_object_headers(options, name, system_clock_ms());
  if (headers.empty()) return {};
  const auto stored = client.send({.method = "PUT",
                                   .key = key,
                                   .headers = headers,
                                   .body = "Troupe tests Object Lock and encryption with this file.\n"});
  if (headers.contains("x-amz-server-side-encryption") && stored.encryption.empty())
    return {
        "s3-encryption or s3-kms-key has no effect: the S3 service does not confirm that it encrypts the backups; use "
        "key-file instead",
        true};
  if (options.lock_mode.empty()) return {};
  const auto retention = client.send({.method = "GET", .key = key, .query = {{"retention", ""}}, .refusal_ok = true});
  if (retention.status == 403) return {"s3-lock-mode is not confirmed: grant the permission s3:GetObjectRetention"};
  if (lower_case(s3_reply(retention.body).first("Mode")) == options.lock_mode) return {};
  return {
      "s3-lock-mode has no effect: the S3 service does not lock the backups; use a bucket with Object Lock, or remove "
      "the key",
      true};
} catch (const persistence::storage_error& e) {
  return {std::string("Object Lock and server-side encryption were not tested: ") + e.what()};
}

}  // namespace troupe::backup
