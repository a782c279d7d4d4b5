#include "actors/backup/backup_repository.hpp"

#include <optional>
#include <utility>

#include "base/crc32c.hpp"

namespace troupe::backup_service {

backup::store open_repository(const backup_config& config, const std::filesystem::path& scratch,
                              std::function<bool()> cancelled, bool read_only) {
  std::optional<backup::secret> key;
  if (!config.key_file.empty()) key = backup::read_secret(config.key_file);
  backup::target_options target;
  if (config.in_s3())
    target.s3 = {config.to.string(), config.s3_endpoint, config.s3_region, config.s3_ca, config.s3_credentials_file};
  else
    target.directory = config.to;
  target.read_only = read_only;
  target.commands = {config.put, config.get, config.list, config.remove};
  target.scratch = scratch;
  target.patience_ms = config.patience_ms;
  target.cancelled = std::move(cancelled);
  return {backup::open_target(target), std::move(key)};
}

std::uint32_t location_of(const backup_config& config) {
  return persistence::crc32c(config.to.string() + config.s3_endpoint + config.list);
}

}  // namespace troupe::backup_service
