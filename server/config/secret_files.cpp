#include "server/config/secret_files.hpp"

#include <sys/statvfs.h>

#include <algorithm>
#include <cstdlib>
#include <format>
#include <set>
#include <string_view>
#include <utility>

#include "base/java_properties.hpp"
#include "base/secret_file.hpp"
#include "server/config/credentials.hpp"
#include "server/config/key.hpp"

namespace troupe {
namespace {

struct secret_file {
  std::filesystem::path file;  ///< empty if the key is not set
  std::string_view holds;
  std::string key{};  ///< that names the file, directly or through a JAAS file; empty if no zoo.cfg can
};

/// A container has no other users, and its engine chooses the mode of a mounted secret. systemd mounts /etc read-only for a service
/// too, but the other users of that machine still reach the file.
bool is_read_only_mount_of_container(const std::filesystem::path& file) {
  struct statvfs mount{};
  return std::getenv("INVOCATION_ID") == nullptr && ::statvfs(file.c_str(), &mount) == 0 &&
         (mount.f_flag & ST_RDONLY) != 0;
}

/// A password can also come from the command line.
bool file_contains(const std::filesystem::path& file, const std::string& password) {
  try {
    return !password.empty() && read_secret_file(file).find(password) != std::string::npos;
  } catch (const std::runtime_error&) {
    return false;
  }
}

/// Whether the configuration file has a part of a password of the JAAS file. Its other properties are paths or names.
bool has_jaas_password(const node_config& config, const std::filesystem::path& jaas, const tree::sasl_users& users) {
  return std::ranges::any_of(config.jaas_properties, [&](const std::string& definition) {
    const auto property = split_definition(definition);
    const auto has_value = [&](const auto& user) { return user.second.contains(property.value); };
    // The configuration file may have the value with escapes, so this looks for the name.
    return !property.value.empty() && std::ranges::any_of(users, has_value) &&
           file_contains(jaas, "${" + property.key + "}") && file_contains(config.origin.file, property.key + "=");
  });
}

void add_logins(const node_config& config, std::vector<secret_file>& to) {
  try {
    // A JAAS file for Kerberos holds no password, and only names the keytab.
    const auto server = sasl_credentials_of(config);
    if (!server.users.empty()) to.push_back({config.sasl_users, "passwords", "sasl-users"});
    to.push_back({server.keytab, "Kerberos keys", config.kerberos_keytab.empty() ? "sasl-users" : "kerberos-keytab"});
    const auto peers = peer_credentials_of(config);
    if (peers.keytab.empty()) to.push_back({config.link_secret, "the peer secret", "peer-secret"});
    to.push_back({peers.keytab, "Kerberos keys", "peer-secret"});
    if (has_jaas_password(config, config.sasl_users, server.users) ||
        has_jaas_password(config, config.link_secret, peers.users))
      to.push_back({config.origin.file, "a password in 'jaas-properties'", "jaas-properties"});
  } catch (const std::runtime_error&) {
    return;  // The check before the start reports a JAAS file that cannot be used.
  }
}

std::vector<secret_file> secret_files_of(const node_config& config) {
  std::vector<secret_file> files;
  const std::pair<std::string, const tls::settings*> identities[] = {{"tls-", &config.tls},
                                                                     {"peer-tls-", &config.link_tls},
                                                                     {"http-", &config.http_identity},
                                                                     {"metrics-", &config.metrics_tls},
                                                                     {"mirror-tls-", &config.mirror_tls}};
  for (const auto& [prefix, tls] : identities) {
    if (tls->key.empty() || tls->key == tls->certificate)
      files.push_back({tls->certificate, "a private key", prefix + "certificate"});
    else
      files.push_back({tls->key, "a private key"});
    files.push_back({tls->key_password_file, "the password of a private key", prefix + "key-password-file"});
    if (file_contains(config.origin.file, tls->key_password))
      files.push_back({config.origin.file, "the password of a private key"});
  }
  add_logins(config, files);
  files.push_back({config.second_link_secret, "a peer secret"});
  files.push_back({config.mirror_sasl_password_file, "a password"});
  files.push_back({config.backup.key_file, "the encryption key of the backups"});
  files.push_back({config.backup.s3_credentials_file, "S3 credentials"});
  for (const auto& actor : config.actors) {
    if (const auto option = actor.options.find("client-password-file"); option != actor.options.end())
      files.push_back({config.directory / option->second.text, "a password"});
  }
  return files;
}

bool permits_others(const std::filesystem::path& file, std::filesystem::perms access) {
  using std::filesystem::perms;
  std::error_code failed;
  const auto canonical = std::filesystem::canonical(file, failed);
  const auto permits = [&failed](const std::filesystem::path& path, perms wanted) {
    const auto status = std::filesystem::status(path, failed);
    return !failed && (status.permissions() & wanted) != perms::none;
  };
  for (auto directory = canonical.parent_path(); directory.has_relative_path(); directory = directory.parent_path())
    if (!permits(directory, perms::others_exec)) return false;
  return permits(canonical, access);
}

}  // namespace

bool is_readable_by_all(const std::filesystem::path& file) {
  return permits_others(file, std::filesystem::perms::others_read);
}

bool has_passwords(const node_config& config) {
  return std::ranges::any_of(keys::node_keys(),
                             [&](const auto& row) { return row.is_hidden && !row.print(config).empty(); });
}

namespace {

std::vector<secret_file> exposed_among_secrets(const node_config& config) {
  std::vector<secret_file> exposed;
  std::set<std::filesystem::path> seen;
  for (const auto& [file, holds, key] : secret_files_of(config)) {
    if (config.origin.keys_of_zoo_cfg.contains(key)) continue;
    std::error_code failed;
    const auto canonical = std::filesystem::canonical(file, failed);
    if (failed || !std::filesystem::is_regular_file(canonical, failed)) continue;
    // Whoever can write the file can choose the secret.
    constexpr auto access = std::filesystem::perms::others_read | std::filesystem::perms::others_write;
    if (!seen.insert(canonical).second || !permits_others(canonical, access)) continue;
    if (is_read_only_mount_of_container(canonical)) continue;
    exposed.push_back({file, holds, key});
  }
  return exposed;
}

}  // namespace

std::set<std::filesystem::path> exposed_secret_paths(const node_config& config) {
  std::set<std::filesystem::path> paths;
  for (const auto& secret : exposed_among_secrets(config)) paths.insert(secret.file);
  return paths;
}

std::vector<std::string> exposed_secret_files(const node_config& config) {
  std::vector<std::string> errors;
  for (const auto& [file, holds, key] : exposed_among_secrets(config)) {
    errors.push_back(
        std::format("{} holds {}, but all users of this machine can {} it: make the node's user its owner, and remove "
                    "the permission with `chmod o-rw`. In a container, you can mount the file read-only instead. If "
                    "others have used this machine, replace the secret too",
                    file.string(), holds, is_readable_by_all(file) ? "read" : "write"));
  }
  return errors;
}

}  // namespace troupe
