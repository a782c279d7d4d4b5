#include "tools/commands/backup/backup_place.hpp"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/clock.hpp"
#include "base/hex.hpp"
#include "server/backup/backup_repository.hpp"
#include "tools/commands/backup/watched_repository.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/ensemble_nodes.hpp"
#include "tools/commands/common/time_argument.hpp"

namespace troupe::tools {

namespace {

void override_access(backup_config& configured, const backup_config& given) {
  if (!given.key_file.empty()) configured.key_file = given.key_file;
  if (!given.s3_endpoint.empty()) configured.s3_endpoint = given.s3_endpoint;
  if (!given.s3_region.empty()) configured.s3_region = given.s3_region;
  if (!given.s3_ca.empty()) configured.s3_ca = given.s3_ca;
  if (!given.s3_addressing.empty()) configured.s3_addressing = given.s3_addressing;
  if (!given.s3_encryption.empty()) configured.s3_encryption = given.s3_encryption;
  if (!given.s3_kms_key.empty()) configured.s3_kms_key = given.s3_kms_key;
  configured.s3_as_of_ms = given.s3_as_of_ms;
  if (given.s3_instance_role) {
    configured.s3_instance_role = true;
    configured.s3_credentials_file.clear();
  }
  if (!given.s3_credentials_file.empty()) configured.s3_credentials_file = given.s3_credentials_file;
}

void check_s3_options(const backup_config& config) {
  if (config.s3_encryption == "AES256" && !config.s3_kms_key.empty())
    throw usage_error("s3-encryption is AES256, which uses no s3-kms-key; give --s3-encryption=aws:kms, or no key");
  if (config.in_s3()) return;
  if (config.s3_as_of_ms != 0) throw usage_error("--s3-as-of needs a repository in S3");
  if (!config.s3_encryption.empty() || !config.s3_kms_key.empty())
    throw usage_error("--s3-encryption and --s3-kms-key need a repository in S3; encrypt any other with --key-file");
}

/// Empty for the default. In a container with a read-only root file system, only the data directory can be written.
std::filesystem::path scratch_of(const backup_place& place) {
  const bool is_directory = place.config.in_directory();
  if (is_directory || !place.node || ::access(place.node->data_dir.c_str(), W_OK) != 0) return {};
  try {
    return backup::scratch_directory({});
  } catch (const persistence::storage_error&) {
    return place.node->data_dir;
  }
}

std::unique_ptr<backup::target> open_watched_files(const backup_place& place) {
  const auto notice = "the backup repository" + (place.how_to_skip.empty() ? "" : ". " + place.how_to_skip);
  const wait_notice waiting(notice);
  return std::make_unique<watched_repository>(
      backup_service::open_repository_files(place.config, scratch_of(place), was_told_to_stop), notice);
}

}  // namespace

void add_repository_options(CLI::App& command, backup_place& to) {
  command
      .add_option("--repository", to.config.to,
                  "the backup repository: a directory, s3://bucket/prefix, or the configuration file of a node")
      ->type_name("WHERE");
  const auto add = [&](const char* name, std::string& command_line, const char* says) {
    command.add_option(name, command_line, says)->type_name("COMMAND");
  };
  add("--put", to.config.put,
      "for any other store: a shell command that copies the local file %p to the repository file %f");
  add("--get", to.config.get, "a shell command that copies the repository file %f to the local file %p");
  add("--list", to.config.list, "a shell command that prints the names of all repository files, one per line");
  add("--remove", to.config.remove, "a shell command that deletes the repository file %f");
  add_access_options(command, to);
}

void add_place_options(CLI::App& command, backup_place& to) {
  add_repository_options(command, to);
  add_node_source_options(command, to.source,
                          "the configuration file of a node whose key `backup` names the repository");
}

void add_place_options(CLI::App& command, backup_place& to, ensemble_options& ensemble) {
  add_repository_options(command, to);
  ensemble.add_to(command);
}

void add_access_options(CLI::App& command, backup_place& place) {
  auto& to = place.config;
  command.add_option("--key-file", to.key_file, "the key of encrypted backups: `openssl rand -hex 32` makes one")
      ->type_name("FILE");
  command.add_flag("--allow-unencrypted", place.allow_unencrypted,
                   "with a key: also reads the files from before encryption");
  command.add_option("--s3-endpoint", to.s3_endpoint, "the URL of the S3 service (AWS_ENDPOINT_URL, or Amazon S3)")
      ->type_name("URL");
  command.add_option("--s3-region", to.s3_region, "the region of the bucket (AWS_REGION, or us-east-1)")
      ->type_name("REGION");
  command.add_option("--s3-ca", to.s3_ca, "CA certificates of the S3 service (AWS_CA_BUNDLE, or the system's)")
      ->type_name("FILE");
  command
      .add_option("--s3-credentials-file", to.s3_credentials_file,
                  "S3 keys in the format of ~/.aws/credentials (AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)")
      ->type_name("FILE");
  command
      .add_flag_callback(
          "--s3-instance-role", [&to] { to.s3_instance_role = true; },
          "takes the S3 keys from the metadata service of this EC2 instance")
      ->excludes("--s3-credentials-file");
  command.add_option("--s3-addressing", to.s3_addressing, "where a URL names the bucket (path, for a custom endpoint)")
      ->check(CLI::IsMember({"path", "virtual-host"}));
  command.add_option("--s3-encryption", to.s3_encryption, "server-side encryption (the bucket's default)")
      ->check(CLI::IsMember({"AES256", "aws:kms", "aws:kms:dsse"}));
  command.add_option("--s3-kms-key", to.s3_kms_key, "the KMS key for server-side encryption")->type_name("KEY");
  const auto set_as_of = [&to](const std::string& time) {
    try {
      to.s3_as_of_ms = parse_time_argument(time, system_clock_ms()).last_ms;
    } catch (const usage_error& e) {
      throw CLI::ValidationError("--s3-as-of", e.what());
    }
  };
  command.add_option_function<std::string>("--s3-as-of", set_as_of, "reads a versioned bucket as it was at this time")
      ->type_name("TIME");
}

void complete(backup_place& place) {
  std::error_code ignored;
  if (place.source.empty() && std::filesystem::is_regular_file(place.config.to, ignored))
    place.source.config_file = std::exchange(place.config.to, {});
  if (place.source.empty()) return;
  if (place.config.on())
    throw usage_error(
        "with a configuration file, its key `backup` names the repository; omit --repository, --put, --get, "
        "--list and --remove, or use --set=backup=...");
  const auto& node = place.node.emplace(config_of(place.source));
  if (!node.backup.on())
    throw usage_error(
        place.source.file().string() +
        ": has no key `backup`; if the node gets it by --set, repeat that flag. docs/backup.md has an example");
  const auto given = std::exchange(place.config, node.backup);
  override_access(place.config, given);
}

void complete(backup_place& place, ensemble_options& ensemble) {
  place.source = ensemble.node;
  if (!ensemble.servers.empty()) ensemble.node = {};
  if (!place.is_named() && !ensemble.directory.empty())
    place.source.config_file = find_local_node(ensemble).config_file;
  complete(place);
}

backup::store open_store(const backup_place& place) {
  check_s3_options(place.config);
  try {
    std::optional<backup::secret> key;
    if (!place.config.key_file.empty()) key = backup::read_secret(place.config.key_file);
    backup::store opened(open_watched_files(place), std::move(key));
    if (place.allow_unencrypted) opened.allow_unencrypted();
    opened.share_with_node(place.configured_data());
    return opened;
  } catch (const std::invalid_argument& e) {
    throw usage_error(e.what());
  }
}

void warn_of_retention(const backup_place& place) {
  const auto files = open_watched_files(place);
  if (const auto warning = files->retention_warning(); !warning.empty()) complain(warning);
}

std::string moment_text(zxid_t zxid, std::int64_t time_ms) {
  return to_hex(zxid) + (time_ms == 0 ? "" : " (" + utc_text(time_ms) + ")");
}

}  // namespace troupe::tools
