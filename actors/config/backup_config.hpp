#pragma once
/// The value of the key `backup`. backup_keys.cpp declares its keys, with their defaults and descriptions.

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>

namespace troupe {

struct backup_config {
  backup_config();  ///< with the defaults

  std::filesystem::path to;
  std::string put, get, list, remove;
  std::filesystem::path key_file;
  std::int64_t every_ms{};
  std::uint64_t every_transactions{};
  std::int64_t log_every_ms{};
  std::size_t keep{};
  std::int64_t keep_for_ms{};
  std::int64_t prove_every_ms{};
  std::int64_t patience_ms{};

  bool on() const { return !to.empty() || !put.empty() || !get.empty() || !list.empty() || !remove.empty(); }
};

/// The map in the syntax of the configuration file. This is how a node passes it to its backup process.
std::string print_backup(const backup_config&);
/// The inverse. Throws std::invalid_argument.
backup_config parse_backup(const std::string& text);

}  // namespace troupe
