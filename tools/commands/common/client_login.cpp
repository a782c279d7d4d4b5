#include "tools/commands/common/client_login.hpp"

#include <stdexcept>

#include "base/java_properties.hpp"
#include "base/net/kerberos/environment.hpp"
#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "server/config/configuration_source.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

system_properties client_flags() {
  system_properties flags;
  for (const auto& definition : definitions_in_environment({"CLIENT_JVMFLAGS", "JVMFLAGS"})) {
    const auto one = split_definition(definition);
    flags[one.key] = one.value;
  }
  return flags;
}

void read_client_configuration(const std::string& file, system_properties& to) {
  const auto bytes = read_configuration_file(file);
  if (!bytes.error.empty()) throw std::runtime_error(bytes.error);
  for (const auto& one : java_properties(plain_text(bytes.text))) {
    if (one.key == "zookeeper.client.secure" && lower_case(one.value) != "false")
      throw std::runtime_error(file + ": zookeeper.client.secure is not supported: remove it, and use " +
                               "--tls-ca=FILE and --tls-certificate=FILE");
    to[one.key] = one.value;
  }
}

void apply_jaas_login(const system_properties& properties, zkclient::sasl_login& to) {
  const auto value = [&](const char* name, const std::string& fallback) {
    const auto found = properties.find(name);
    return found == properties.end() ? fallback : found->second;
  };
  kerberos::use_configuration(value("java.security.krb5.conf", ""));
  const auto file = value("java.security.auth.login.config", "");
  // Java takes "true" in any case for true, and every other value for false.
  if (file.empty() || lower_case(value("zookeeper.sasl.client", "true")) != "true") return;
  const auto section = read_jaas(file, value("zookeeper.sasl.clientconfig", "Client"), properties);
  if (!section.uses_kerberos) {
    to.user = section.option("username");
    to.password = section.option("password");
    return;
  }
  auto& login = to.kerberos.emplace();
  login.service = value("zookeeper.server.principal", value("zookeeper.sasl.client.username", login.service));
  login.principal = section.option("principal");
  login.ticket_cache = section.option("ticketCache");
  if (lower_case(section.option("useKeyTab")) == "true") login.keytab = section.option("keyTab");
}

void require_jaas_login(const std::string& file, const zkclient::sasl_login& login) {
  if (login.kerberos || !login.user.empty()) return;
  throw usage_error("--jaas=" + file +
                    " has no login: its section Client { ... } needs username and password, or a Krb5LoginModule");
}

}  // namespace troupe::tools
