#include "actors/backup/backup_repository.hpp"

#include <optional>
#include <utility>

namespace troupe::backup_service {

backup::store open_repository(const backup_config& config, const std::filesystem::path& scratch,
                              std::function<bool()> cancelled) {
  std::optional<backup::secret> key;
  if (!config.key_file.empty()) key = backup::read_secret(config.key_file);
  backup::target_options target;
  target.directory = config.to;
  target.commands = {config.put, config.get, config.list, config.remove};
  target.scratch = scratch;
  target.patience_ms = config.patience_ms;
  target.cancelled = std::move(cancelled);
  return {backup::open_target(target), std::move(key)};
}

}  // namespace troupe::backup_service
