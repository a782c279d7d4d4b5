#include "server/backup/backup_repository.hpp"

#include <optional>
#include <utility>

#include "base/crc32c.hpp"

namespace troupe::backup_service {

backup::store open_repository(const backup_config& config, const std::filesystem::path& scratch,
                              std::function<bool()> cancelled) {
  std::optional<backup::secret> key;
  if (!config.key_file.empty()) key = backup::read_secret(config.key_file);
  return {open_repository_files(config, scratch, std::move(cancelled)), std::move(key)};
}

std::unique_ptr<backup::target> open_repository_files(const backup_config& config, const std::filesystem::path& scratch,
                                                      std::function<bool()> cancelled) {
  backup::target_options target;
  if (config.in_s3())
    target.s3 = {.url = config.to.string(),
                 .endpoint = config.s3_endpoint,
                 .region = config.s3_region,
                 .ca_file = config.s3_ca,
                 .credentials_file = config.s3_credentials_file,
                 .addressing = config.s3_addressing,
                 .instance_role = config.s3_instance_role.value_or(false),
                 .encryption = config.s3_encryption,
                 .kms_key = config.s3_kms_key,
                 .lock_mode = config.s3_lock_mode,
                 .lock_for_ms = config.s3_lock_for_ms,
                 .as_of_ms = config.s3_as_of_ms};
  else
    target.directory = config.to;
  target.commands = {config.put, config.get, config.list, config.remove};
  target.scratch = scratch;
  target.patience_ms = config.patience_ms;
  target.cancelled = std::move(cancelled);
  return backup::open_target(target);
}

std::uint32_t location_of(const backup_config& config) {
  // A command line may spell the same place differently from the configuration file.
  const bool is_directory = config.in_directory();
  auto place = (is_directory ? std::filesystem::absolute(config.to).lexically_normal() : config.to).string();
  while (place.ends_with('/')) place.pop_back();
  return persistence::crc32c(place + config.s3_endpoint + config.list);
}

}  // namespace troupe::backup_service
