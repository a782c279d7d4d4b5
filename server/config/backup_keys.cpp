/// The keys of the map `backup`. After a change here, regenerate the reference: see README.md.

#include <caf/expected.hpp>
#include <stdexcept>

#include "base/text.hpp"
#include "server/config/backup_config.hpp"
#include "server/config/value_types.hpp"

namespace troupe::keys {

const table<backup_config>& backup_keys() {
  using c = backup_config;
  constexpr std::int64_t ten_years_ms = 3650 * day_ms;
  constexpr string_value command{"a command, a string"};
  const auto one_of = [](std::initializer_list<const char*> words) {
    choice<std::string> type;
    for (const auto* word : words) type.words.emplace_back(word, word);
    return type;
  };
  // clang-format off
  static const table<c> rows{
      {"to", &c::to, directory_path, unset{},
       "The backup repository: a directory, or `s3://bucket/prefix`. Set either `to` or all of `put`, `get`, `list` and "
       "`remove`."},
      {"s3-endpoint", &c::s3_endpoint, string_value{"a URL such as \"https://s3.example.com\""}, unset{},
       "URL of the S3 service. Without it: `AWS_ENDPOINT_URL_S3`, `AWS_ENDPOINT_URL`, or Amazon S3 in the region."},
      {"s3-region", &c::s3_region, string_value{"a region such as \"eu-central-1\""}, unset{},
       "Region of the bucket. Without it: `AWS_REGION`, `AWS_DEFAULT_REGION`, or us-east-1."},
      {"s3-ca", &c::s3_ca, pem_file, unset{},
       "CA certificates that the S3 service is verified with. Without it: `AWS_CA_BUNDLE`, or those of the system."},
      {"s3-credentials-file", &c::s3_credentials_file, file_path{}, unset{},
       "File with `aws_access_key_id` and `aws_secret_access_key`, read again for each request. Without it: "
       "[keys or a role from the environment](s3.md#credentials)."},
      {"s3-instance-role", &c::s3_instance_role, boolean{}, unset{"false"},
       "Takes the credentials from the metadata service of the EC2 instance (IMDSv2), which is never asked otherwise."},
      {"s3-addressing", &c::s3_addressing, one_of({"path", "virtual-host"}), unset{},
       "Where a URL names the bucket: `path` or `virtual-host`. Without it: `path` for a custom endpoint and for a "
       "bucket name with dots."},
      {"s3-encryption", &c::s3_encryption, one_of({"AES256", "aws:kms", "aws:kms:dsse"}), unset{},
       "Server-side encryption: `AES256`, `aws:kms` or `aws:kms:dsse`. Without it: the bucket's default."},
      {"s3-kms-key", &c::s3_kms_key, string_value{"the id or the ARN of a KMS key, a string"}, unset{},
       "KMS key for server-side encryption. It implies `aws:kms`."},
      {"s3-lock-mode", &c::s3_lock_mode, one_of({"governance", "compliance"}), unset{},
       "[Object Lock](s3.md#object-lock) mode of new backups: `governance` or `compliance`."},
      key<c>{"s3-lock-for", &c::s3_lock_for_ms, duration{second_ms, ten_years_ms}, unset{},
       "How long a file stays locked after its upload. Required with `s3-lock-mode`."}.printed_if(&c::locks_objects),
      {"put", &c::put, command, unset{},
       "Shell command that copies the local file %p to the repository file %f."},
      {"get", &c::get, command, unset{},
       "Shell command that copies the repository file %f to the local file %p."},
      {"list", &c::list, command, unset{},
       "Shell command that prints the names of all repository files, one per line."},
      {"remove", &c::remove, command, unset{},
       "Shell command that deletes the repository file %f."},
      {"key-file", &c::key_file, file_path{}, unset{},
       "File with the key that encrypts all backups (AES-256-GCM): `(umask 077 && openssl rand -hex 32 > backup.key)`. Keep a copy "
       "elsewhere, because no backup can be read without the key."},
      {"every", &c::every_ms, duration{second_ms, ten_years_ms}, day_ms,
       "Interval between base backups."},
      {"every-transactions", &c::every_transactions, integer{0, trillion}, 0,
       "Number of transactions after which a base backup is taken, even if `every` has not elapsed. 0 disables this "
       "trigger."},
      {"archive-every", &c::log_every_ms, duration{100, ten_years_ms}, 5 * second_ms,
       "Interval at which the transaction log is archived."},
      {"keep", &c::keep, integer{1, trillion}, 7,
       "Number of newest base backups to retain. Troupe also retains one backup from "
       "each of the last `keep` intervals of `every`, so that unscheduled backups do not displace scheduled ones. The "
       "repository can therefore hold twice `keep` backups. If `every-transactions` is set, Troupe does not retain "
       "these additional backups."},
      {"keep-for", &c::keep_for_ms, duration{0, ten_years_ms}, 0,
       "Base backups younger than this are also retained."},
      {"keep-log", &c::keep_log, integer{1, trillion}, unset{"all"},
       "Number of newest base backups that keep their archived log. An older backup restores only the moment at which "
       "it was taken."},
      {"verify-every", &c::verify_every_ms, duration{second_ms, ten_years_ms}, day_ms,
       "Interval between restore tests."},
      {"command-timeout", &c::patience_ms, duration{second_ms, ten_years_ms}, hour_ms,
       "Timeout of a repository command. A command that runs longer is killed and retried."},
  };
  // clang-format on
  return rows;
}

problem backup_map::parse(const caf::config_value& value, backup_config& to) {
  const std::string example = "a map such as {to = \"/backups\", every = 24h}";
  const auto* map = caf::get_if<caf::config_value::dictionary>(&value);
  if (map == nullptr) return example;
  backup_config config;
  for (const auto& [name, entry] : *map) {
    const auto* row = find_key(backup_keys(), name);
    if (row == nullptr) {
      const auto known = joined(backup_keys(), ", ", [](const auto& other) { return other.name; });
      return "a map with the keys " + known + "; '" + name + "' is unknown";
    }
    if (const auto wrong = row->parse(entry, config)) return "a map whose '" + name + "' is " + *wrong;
  }
  const bool any_command = !config.put.empty() || !config.get.empty() || !config.list.empty() || !config.remove.empty();
  const bool all_commands =
      !config.put.empty() && !config.get.empty() && !config.list.empty() && !config.remove.empty();
  if (config.to.empty() != any_command || any_command != all_commands)
    return example + ", with either `to` or all of the commands put, get, list and remove";
  if (config.locks_objects() != (config.s3_lock_for_ms != 0))
    return "a map with both 's3-lock-mode' and 's3-lock-for', or neither";
  if (!config.in_s3() && (config.locks_objects() || !config.s3_encryption.empty() || !config.s3_kms_key.empty()))
    return "a map whose 'to' is s3://bucket/prefix, since only S3 has Object Lock and server-side encryption";
  if (config.s3_encryption == "AES256" && !config.s3_kms_key.empty())
    return "a map without 's3-kms-key', since 's3-encryption' is AES256";
  if (config.s3_instance_role.value_or(false) && !config.s3_credentials_file.empty())
    return "a map with either 's3-instance-role' or 's3-credentials-file'";
  to = std::move(config);
  return {};
}

std::string backup_map::print(const backup_config& config) {
  if (!config.on()) return {};
  std::string entries;
  for (const auto& row : backup_keys()) {
    const auto value = row.print(config);
    if (!value.empty()) append_item(entries, ", ", row.name + " = " + value);
  }
  return "{" + entries + "}";
}

void backup_map::make_absolute(backup_config& config, const std::filesystem::path& directory) {
  const auto url = config.in_s3() ? config.to : std::filesystem::path();
  make_paths_absolute(backup_keys(), config, directory);
  if (!url.empty()) config.to = url;
}

}  // namespace troupe::keys

namespace troupe {

backup_config::backup_config() { keys::set_defaults(keys::backup_keys(), *this); }

std::string print_backup(const backup_config& config) { return keys::backup_map::print(config); }

backup_config parse_backup(const std::string& text) {
  const auto value = caf::config_value::parse(text);
  if (!value) throw std::invalid_argument("syntax error in the value of 'backup': " + text);
  backup_config config;
  if (const auto wrong = keys::backup_map::parse(*value, config))
    throw std::invalid_argument("'backup' must be " + *wrong);
  return config;
}

}  // namespace troupe
