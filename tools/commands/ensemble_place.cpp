#include "tools/commands/ensemble_place.hpp"

#include "actors/config/credentials.hpp"
#include "actors/config/listen_addresses.hpp"
#include "actors/peer/secret.hpp"
#include "tools/commands/ensemble_directory.hpp"

namespace troupe::tools {

namespace {

void prove_by(const node_config& c, client_options& to) {
  if (c.link_secret.empty()) return;
  to.identities.push_back({"operator", peer::operator_token(link_secret_of(c), c.ensemble)});
}

}  // namespace

void add_place(CLI::App& command, ensemble_place& to) {
  command.add_option("--dir", to.directory, "the ensemble of this directory of `troupe up`")->type_name("DIR");
  add_node_source_options(
      command, to.node, "the ensemble of the node with this configuration, whose link-secret shows that you may do it");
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
    if (out.servers.empty()) out.servers = own_address(with_known_addresses(config));
    prove_by(config, out);
  }
  if (out.servers.empty())
    throw usage_error(
        "which ensemble? --config-file=FILE of one of its nodes, --dir=DIR of `troupe up`, or --server=HOST:PORT");
  return out;
}

}  // namespace troupe::tools
