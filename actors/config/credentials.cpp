#include "actors/config/credentials.hpp"

#include <stdexcept>

#include "actors/kerberos/environment.hpp"
#include "actors/peer/secret.hpp"
#include "base/java_properties.hpp"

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

}  // namespace

sasl_credentials sasl_credentials_of(const node_config& config) {
  sasl_credentials result;
  if (!config.sasl_users.empty()) result = read_server_section(config.sasl_users, config.sasl_section, config);
  if (!config.kerberos_keytab.empty()) result.keytab = config.kerberos_keytab;
  if (!config.kerberos_principal.empty()) result.principal = config.kerberos_principal;
  return result;
}

kerberos::identity_rules identity_rules_of(const node_config& config, const sasl_credentials& server) {
  auto realm = kerberos::default_realm();
  const auto at = server.principal.rfind('@');
  if (realm.empty() && at != std::string::npos) realm = server.principal.substr(at + 1);
  return {config.kerberos_identities, realm};
}

std::string link_secret_of(const node_config& config) {
  if (config.link_secret.empty()) return {};
  if (config.link_secret_section.empty()) return peer::read_secret(config.link_secret);
  const auto server = read_server_section(config.link_secret, config.link_secret_section, config);
  std::string secret = "troupe quorum.auth";
  if (!server.keytab.empty()) return secret + kerberos::newest_key(server.keytab, server.principal);
  for (const auto& [user, password] : server.users) secret += '\0' + user + '\0' + password;
  return secret;
}

bool is_host_principal(const std::string& principal) {
  const auto name = principal.substr(0, principal.find('@'));
  return name.empty() || name == "*" || (name.find('/') != std::string::npos && !name.ends_with("/localhost"));
}

}  // namespace troupe
