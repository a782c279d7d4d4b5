#include "tools/commands/data/way_in_text.hpp"

#include <algorithm>
#include <iostream>

#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "tools/commands/data/zookeeper_unit_text.hpp"

namespace troupe::tools {

void print_unmatched_ports(const zookeeper_server& server, const node_config& config) {
  for (const auto& agent : server.flags.agents)
    std::cout
        << "  - The node cannot load the Java agent " << agent
        << ". If that exports metrics, add --set=metrics-port=PORT and --set=metrics-address=ADDRESS. The names of the "
           "metrics may differ, so check your alerts.\n";
  auto closed = server.ports;
  for (const auto port : {config.client_port, config.secure_client_port, config.http_port, config.metrics_port,
                          config.secure_metrics_port})
    closed.erase(port);
  for (const auto& member : config.members) {
    if (member.id != config.id) continue;
    closed.erase(member.address.port);
    closed.erase(member.election_port);
  }
  if (!closed.empty())
    std::cout << "  - ZooKeeper listens on these ports, for example for JMX, and the node will not: "
              << joined(closed, ", ", [](auto port) { return std::to_string(port); }) << ".\n";
}

void print_advice_for_own_start(const zookeeper_server& server, const node_source& given, const node_config& config,
                                const node_placement& placement) {
  auto missing = server.flags.properties;
  std::erase_if(missing, [&](const auto& property) {
    const auto definition = property.first + "=" + property.second;
    const auto sets_it = [&](const std::string& other) { return other.starts_with(property.first + "="); };
    const bool matters = affects_node(property.first) || std::ranges::count(config.jaas_properties, definition) != 0;
    return !matters || std::ranges::any_of(given.definitions, sets_it);
  });
  // The values may be passwords.
  if (!missing.empty())
    std::cout << "  - ZooKeeper has these system properties. Give them to `troupe node` with -D, or the node may admit "
                 "clients that ZooKeeper refuses: "
              << joined(missing, ", ", [](const auto& property) { return property.first; }) << ".\n";
  if (config.http_port != 0 && !is_loopback(config.http_address) && !server.ports.contains(config.http_port))
    std::cout
        << "  - The node opens port " << config.http_port << " on " << config.http_address
        << ", where ZooKeeper was not seen listening. To keep it closed, put admin.enableServer=false into zoo.cfg.\n";
  if (const auto objection = placement.objection_to(placement.data_dir()); !objection.empty())
    std::cout << "  - The node's data will be in an unsafe place: " << objection
              << ". To choose another, give --set=data-dir=DIR to this command and to the node.\n";
}

void print_migration_line(const zookeeper_server& server, const setup_request& request) {
  std::string options = "--zoo-cfg=" + status::shell_word(request.source.zoo_cfg.string());
  if (!request.log_dir.empty()) options += " --log-dir=" + status::shell_word(request.log_dir.string());
  for (const auto& setting : request.source.settings) options += " --set=" + status::shell_word(setting);
  for (const auto& definition : request.source.definitions) options += " -D" + status::shell_word(definition);
  std::cout << "This line migrates the machine:\n  " << stop_zookeeper_line(server.unit) << " && troupe migrate in "
            << options << " --yes && systemctl enable --now troupe\n";
}

}  // namespace troupe::tools
