#pragma once
/// The value of the key `backup`. backup_keys.cpp declares its keys, with their defaults and descriptions.

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

namespace troupe {

struct backup_config {
  backup_config();  ///< with the defaults

  std::filesystem::path to;  ///< a directory, or "s3://bucket/prefix"
  std::string s3_endpoint, s3_region;
  std::filesystem::path s3_ca, s3_credentials_file;
  std::string s3_addressing, s3_encryption, s3_kms_key, s3_lock_mode;
  std::optional<bool> s3_instance_role;
  std::int64_t s3_lock_for_ms{};
  std::int64_t s3_as_of_ms{};  ///< only an option of commands, because a node has to write
  std::string put, get, list, remove;
  std::filesystem::path key_file;
  std::int64_t every_ms{};
  std::uint64_t every_transactions{};
  std::int64_t log_every_ms{};
  std::size_t keep{};
  std::int64_t keep_for_ms{};
  std::size_t keep_log{};
  std::int64_t verify_every_ms{};
  std::int64_t patience_ms{};

  bool in_s3() const { return to.native().starts_with("s3://"); }
  bool in_directory() const { return !to.empty() && !in_s3(); }
  bool locks_objects() const { return !s3_lock_mode.empty(); }
  bool on() const { return !to.empty() || !put.empty() || !get.empty() || !list.empty() || !remove.empty(); }
  bool operator==(const backup_config&) const = default;
};

/// The map in the syntax of the configuration file. This is how a node passes it to its backup process.
std::string print_backup(const backup_config&);
/// The inverse. Throws std::invalid_argument.
backup_config parse_backup(const std::string& text);

}  // namespace troupe
