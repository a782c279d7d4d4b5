#include "server/check/repository_check.hpp"

#include <cerrno>
#include <system_error>

#include "base/clock.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "server/backup/backup_repository.hpp"
#include "server/check/hidden_paths.hpp"
#include "server/check/own_files.hpp"

namespace troupe::actors {

namespace {

/// The S3 client reports an unreachable endpoint after 15 seconds.
constexpr std::int64_t listing_timeout_ms = 20'000;

}  // namespace

std::vector<std::string> unusable_repository(const backup_config& config) try {
  if (!config.on()) return {};
  const bool is_directory = config.in_directory();
  for (const auto& path : {is_directory ? config.to : "", config.key_file, config.s3_ca, config.s3_credentials_file})
    if (const auto why = why_hidden(path); !why.empty()) throw std::runtime_error(path.string() + ": " + why);
  if (!config.key_file.empty()) backup::read_secret(config.key_file);
  const auto is_late = [deadline_ms = steady_clock_ms() + listing_timeout_ms] {
    return steady_clock_ms() > deadline_ms;
  };
  const auto files = backup_service::open_repository_files(config, {}, is_late);
  const bool is_created = config.to.empty() || backup::is_repository(files->list());
  if (const int code = is_directory ? try_writing_in(config.to) : 0; code != 0)
    throw std::runtime_error(config.to.string() + ": cannot be written: " + std::generic_category().message(code) +
                             (code == EROFS ? "; mount it writable. Under systemd, /usr, /boot and /etc are read-only: "
                                              "add it to ReadWritePaths with `systemctl edit troupe`"
                                            : "; let the node's user write to this directory"));
  if (!is_created) backup::refuse_non_repository();
  return {};
} catch (const std::exception& e) {
  return {std::string("the backup repository cannot be used: ") + e.what()};
}

}  // namespace troupe::actors
