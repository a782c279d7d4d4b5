#include "tools/commands/common/ensemble_place.hpp"

#include "actors/config/credentials.hpp"
#include "actors/config/listen_addresses.hpp"
#include "actors/peer/secret.hpp"
#include "tools/commands/common/network_access.hpp"
#include "tools/commands/node/ensemble_directory.hpp"

namespace troupe::tools {

namespace {

void prove_by(const node_config& c, client_options& to) {
  if (c.link_secret.empty()) return;
  to.identities.push_back({"operator", peer::operator_token(link_secret_of(c), c.ensemble)});
}

/// A node that has only a TLS port is called with its own certificate, unless the user has given other files.
void aim_at_node(const node_config& c, client_options& to) {
  const auto port = port_of(c, to.tls);
  to.servers = port.uses_tls() ? port.where.text() : own_address(c);
  if (!port.uses_tls()) return;
  // Certificates usually name the machine, and not loopback.
  if (!port.other_name.empty() && port.other_name != port.where.host)
    to.servers = endpoint{port.other_name, port.where.port}.text() + "," + to.servers;
  if (!port.node_tls) return;
  to.tls.authorities = c.tls.certificate.string();
  if (to.tls.certificate.empty() && c.tls.key == c.tls.certificate) to.tls.certificate = c.tls.certificate.string();
}

}  // namespace

void add_place(CLI::App& command, ensemble_place& to) {
  command.add_option("--dir", to.directory, "the directory that was given to `troupe up`")->type_name("DIR");
  add_node_source_options(command, to.node,
                          "configuration file of a node of the ensemble; its peer-secret authorizes the command");
  add_server_options(command, to.server);
}

client_options connection_to(const ensemble_place& p) {
  auto out = connection_options(p.server);
  if (!p.directory.empty()) {
    const auto nodes = read_ensemble(p.directory);
    if (out.servers.empty()) out.servers = connect_string(nodes);
    prove_by(nodes.front().config, out);
  } else if (!p.node.empty()) {
    const auto config = config_of(p.node);
    if (out.servers.empty()) aim_at_node(with_known_addresses(config), out);
    prove_by(config, out);
  }
  if (out.servers.empty())
    throw usage_error(
        "no ensemble was specified: use --config-file=FILE of one of its nodes, --dir=DIR of `troupe up`, or "
        "--server=HOST:PORT");
  return out;
}

}  // namespace troupe::tools
