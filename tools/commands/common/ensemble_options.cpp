#include "tools/commands/common/ensemble_options.hpp"

#include <CLI/CLI.hpp>

#include "actors/config/credentials.hpp"
#include "actors/config/listen_addresses.hpp"
#include "actors/peer/secret.hpp"
#include "base/secret_file.hpp"
#include "tools/commands/common/client_login.hpp"
#include "tools/commands/common/network_access.hpp"
#include "tools/commands/node/ensemble_directory.hpp"

namespace troupe::tools {

namespace {

void add_operator_token(const node_config& config, zkclient::client_options& to) {
  if (config.link_secret.empty()) return;
  to.identities.push_back({"operator", peer::operator_token(link_secret_of(config), config.ensemble)});
}

/// A node that has only a TLS port is called with its own certificate, unless the user has given other files.
void set_node_address(const node_config& config, zkclient::client_options& to) {
  const auto port = port_of(config, to.tls);
  to.servers = port.uses_tls() ? port.where.text() : own_address(config);
  if (!port.uses_tls()) return;
  // Certificates usually name the machine, and not loopback.
  if (!port.other_name.empty() && port.other_name != port.where.host)
    to.servers = endpoint{port.other_name, port.where.port}.text() + "," + to.servers;
  if (!port.node_tls) return;
  to.tls.authorities = config.tls.certificate.string();
  if (to.tls.certificate.empty() && config.tls.key == config.tls.certificate)
    to.tls.certificate = config.tls.certificate.string();
}

zkclient::sasl_login sasl_login_of(const ensemble_options& options) {
  zkclient::sasl_login login;
  if (!options.sasl.empty()) {
    const auto colon = options.sasl.find(':');
    if (colon == 0 || colon == std::string::npos) throw usage_error("--sasl and TROUPE_SASL take USER:PASSWORD");
    login.user = options.sasl.substr(0, colon);
    login.password = options.sasl.substr(colon + 1);
  }
  if (!options.kerberos_service.empty()) login.kerberos.emplace().service = options.kerberos_service;
  apply_jaas_login({{"java.security.auth.login.config", options.jaas.string()}}, login);
  if (!options.jaas.empty()) require_jaas_login(options.jaas.string(), login);
  return login;
}

}  // namespace

void require_ca_for_certificate(const zkclient::client_options::tls_files& tls) {
  if (!tls.certificate.empty() && tls.authorities.empty())
    throw usage_error("--tls-certificate needs --tls-ca=FILE; without it the connection would not use TLS");
}

void ensemble_options::add_to(CLI::App& command) {
  command.add_option("--server", servers, "the ensemble with these client ports; one is enough")
      ->type_name("HOST:PORT,...");
  command.add_option("--dir", directory, "the ensemble in this directory of `troupe up`")->type_name("DIR");
  add_node_source_options(command, node, "the ensemble of the node with this configuration");
  // An unset variable in a script must not lead to another ensemble.
  for (const char* name : {"--server", "--dir", "--config-file", "--zoo-cfg"})
    command.get_option(name)->check(
        [](const std::string& value) { return std::string(value.empty() ? "the value is empty" : ""); });
  const auto as_password = [](const std::string& text) { return password_text(text); };
  command.add_option("--auth", digests, "credentials for the digest scheme; repeatable")
      ->type_name("USER:PASSWORD")
      ->envname("TROUPE_AUTH")
      ->transform(as_password)
      ->allow_extra_args(false);
  command.add_option("--sasl", sasl, "logs in with SASL DIGEST-MD5")
      ->type_name("USER:PASSWORD")
      ->envname("TROUPE_SASL")
      ->transform(as_password);
  command.add_flag("--kerberos{zookeeper}", kerberos_service,
                   "logs in with the ticket from kinit; --kerberos=SERVICE names another service");
  command.add_option("--jaas", jaas, "logs in with SASL, using the Client section of this JAAS file")
      ->type_name("FILE");
  command.add_option("--tls-ca,--tls-authorities", tls.authorities, "uses TLS, and trusts these CA certificates")
      ->type_name("FILE")
      ->envname("TROUPE_TLS_CA");
  command.add_option("--tls-certificate", tls.certificate, "the client certificate, with its key")
      ->type_name("FILE")
      ->envname("TROUPE_TLS_CERTIFICATE");
}

zkclient::client_options ensemble_options::connection() const {
  if (!is_named())
    throw usage_error(
        "no ensemble was specified: use --config-file=FILE or --zoo-cfg=FILE of one of its nodes, --dir=DIR of "
        "`troupe up`, or --server=HOST:PORT");
  zkclient::client_options result;
  result.servers = servers;
  result.tls = tls;
  result.sasl = sasl_login_of(*this);
  for (const auto& digest : digests) result.identities.push_back({"digest", digest});
  if (!directory.empty()) {
    const auto nodes = read_ensemble(directory);
    if (servers.empty()) result.servers = connect_string(nodes);
    add_operator_token(nodes.front().config, result);
  } else if (!node.empty()) {
    const auto config = config_of(node);
    if (servers.empty()) set_node_address(with_known_addresses(config), result);
    add_operator_token(config, result);
  }
  require_ca_for_certificate(result.tls);
  return result;
}

}  // namespace troupe::tools
