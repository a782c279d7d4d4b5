#include "server/config/credentials.hpp"

#include <format>
#include <stdexcept>

#include "actors/peer/secret.hpp"
#include "base/java_properties.hpp"
#include "base/net/kerberos/environment.hpp"
#include "base/printable.hpp"

namespace troupe {
namespace {

sasl_credentials read_server_section(const std::filesystem::path& file, const std::string& name,
                                     const node_config& config) {
  system_properties properties;
  for (const auto& definition : config.jaas_properties) {
    const auto property = split_definition(definition);
    properties[property.key] = property.value;
  }
  const auto section = read_jaas(file, name, properties);
  sasl_credentials result{section.users(), {}, {}};
  // An unset variable in a template leaves such a user, as whom anybody could log in.
  for (const auto& [user, password] : result.users)
    if (password.empty())
      throw std::runtime_error(std::format("{}: the password of the user {} is empty; set it, or remove the user",
                                           file.string(), printable(user)));
  if (!section.uses_kerberos) {
    if (!result.users.empty()) return result;
    throw std::runtime_error(file.string() + " names no user: its section " + name +
                             " { ... } needs lines such as user_ann=\"her password\", or a Krb5LoginModule");
  }
  auto keytab = section.option("keyTab");
  if (keytab.starts_with("file:") || keytab.starts_with("FILE:")) keytab.erase(0, keytab.find(':') + 1);
  if (keytab.empty())
    throw std::runtime_error(file.string() + ": the Krb5LoginModule of section " + name +
                             " lacks keyTab=\"FILE\": a server needs its key to check tickets");
  result.keytab = keytab;
  if (section.option("principal") != "*") result.principal = section.option("principal");
  return result;
}

std::vector<std::string> secrets_of_section(const sasl_credentials& server) {
  const std::string prefix = "troupe quorum.auth";
  // A keytab keeps retired keys, which may have leaked.
  if (!server.keytab.empty()) return {prefix + kerberos::newest_key(server.keytab, server.principal)};
  // Earlier releases know only the secret of all users together. As in ZooKeeper, one user in common is enough.
  std::vector<std::string> secrets{prefix};
  for (const auto& [user, password] : server.users) {
    const auto account = '\0' + user + '\0' + password;
    secrets.front() += account;
    if (server.users.size() > 1 && !password.empty()) secrets.push_back(prefix + account);
  }
  return secrets;
}

bool is_section_of_clients(const node_config& config) {
  std::error_code absent;
  return config.link_secret_section == config.sasl_section &&
         std::filesystem::equivalent(config.link_secret, config.sasl_users, absent);
}

std::vector<std::string> read_link_secrets(const node_config& config, bool admits_single_users) {
  if (config.link_secret.empty()) return {};
  const auto& section = config.link_secret_section;
  auto secrets = section.empty() ? peer::read_secrets(config.link_secret)
                                 : secrets_of_section(read_server_section(config.link_secret, section, config));
  if (!section.empty() && !admits_single_users) secrets.resize(1);
  if (config.second_link_secret.empty()) return secrets;
  const auto second = peer::read_secrets(config.second_link_secret);
  secrets.insert(secrets.begin() + 1, second.begin(), second.end());
  return secrets;
}

}  // namespace

sasl_credentials sasl_credentials_of(const node_config& config) {
  sasl_credentials result;
  if (!config.sasl_users.empty()) result = read_server_section(config.sasl_users, config.sasl_section, config);
  if (!config.kerberos_keytab.empty()) result.keytab = config.kerberos_keytab;
  if (!config.kerberos_principal.empty()) result.principal = config.kerberos_principal;
  return result;
}

sasl_credentials peer_credentials_of(const node_config& config) {
  if (config.link_secret.empty() || config.link_secret_section.empty()) return {};
  return read_server_section(config.link_secret, config.link_secret_section, config);
}

kerberos::identity_rules identity_rules_of(const node_config& config, const sasl_credentials& server) {
  auto realm = kerberos::default_realm();
  const auto at = server.principal.rfind('@');
  if (realm.empty() && at != std::string::npos) realm = server.principal.substr(at + 1);
  if (realm.empty()) realm = kerberos::only_realm(server.keytab);
  return {config.kerberos_identities, realm};
}

std::string link_secret_of(const node_config& config) {
  return config.link_secret.empty() ? "" : link_secrets_of(config).front();
}

std::vector<std::string> link_secrets_of(const node_config& config) {
  // One application's password must not admit a peer, which reads and writes past all ACLs.
  return read_link_secrets(config, !is_section_of_clients(config));
}

std::vector<std::string> operator_secrets_of(const node_config& config) { return read_link_secrets(config, false); }

const std::string& http_port_token() {
  static const auto token = peer::new_secret();
  return token;
}

bool is_host_principal(const std::string& principal) {
  const auto name = principal.substr(0, principal.find('@'));
  return name.empty() || name == "*" || (name.find('/') != std::string::npos && !name.ends_with("/localhost"));
}

}  // namespace troupe
