#pragma once
/// The key `backup`: where a node's ensemble is backed up, how often, and what is kept. The same on every node.

#include <caf/config_value.hpp>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace troupe {

struct backup_config {
  std::filesystem::path to;                        ///< to: a directory; relative to the configuration file
  std::string put, get, list, remove;              ///< or commands (persistence/backup/target.hpp)
  std::filesystem::path key_file;                  ///< key-file: encrypts; relative to the configuration file
  std::int64_t every_ms = 24 * 3600 * 1000;        ///< every [24h]: between base backups
  std::uint64_t every_transactions = 0;            ///< every-transactions [0: only by time]
  std::int64_t log_every_ms = 5000;                ///< log-every [5s]: the log between them
  std::size_t keep = 7;                            ///< keep [7]: so many of the newest base backups
  std::int64_t keep_for_ms = 0;                    ///< keep-for [0s]: and those that are not so old
  std::int64_t prove_every_ms = 24 * 3600 * 1000;  ///< prove-every [24h]: restores the newest for a trial
  std::int64_t patience_ms = 3600 * 1000;          ///< patience [1h]: a command that takes longer is ended
  bool on() const { return !to.empty() || !put.empty() || !get.empty() || !list.empty() || !remove.empty(); }
};

/// What is wrong with the value, as the end of the sentence "'backup' must be ..."; nothing if it was taken.
std::optional<std::string> read_backup(const caf::config_value&, backup_config&);
/// As a file says it; empty: there are no backups.
std::string print_backup(const backup_config&);
/// Options of `troupe backup serve` that say the same.
std::vector<std::string> arguments_of(const backup_config&);

}  // namespace troupe
