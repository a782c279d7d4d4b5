#include "tools/commands/data/way_in_text.hpp"

#include <iostream>

#include "base/java_properties.hpp"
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
  const auto ipv4 = server.flags.properties.find("java.net.preferIPv4Stack");
  if (ipv4 != server.flags.properties.end() && ipv4->second == "true" && config.client_address == "0.0.0.0")
    std::cout
        << "  - ZooKeeper listens only on IPv4, but for the node 0.0.0.0 includes IPv6. Check the firewall, or name an "
           "address with --set=client-address=ADDRESS.\n";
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
    std::cout << "  - These ports of ZooKeeper, such as JMX, will close: "
              << joined(closed, ", ", [](auto port) { return std::to_string(port); }) << ".\n";
}

void print_advice_for_own_start(const zookeeper_server& server, const node_source& given, const node_config& config) {
  auto missing = server.flags.computed;
  for (const auto& [name, value] : server.flags.properties) missing.insert(name);
  std::erase_if(missing, [](const std::string& name) { return !affects_node(name); });
  for (const auto& definition : with_environment_definitions(given.definitions))
    missing.erase(split_definition(definition).key);
  // The values may be passwords.
  if (!missing.empty())
    std::cout << "  - ZooKeeper has these system properties. Give them to `troupe node` with -D, or the node may admit "
                 "clients that ZooKeeper refuses: "
              << joined(missing, ", ") << ".\n";
  if (config.http_port != 0 && !is_loopback(config.http_address) && !server.ports.empty() &&
      !server.ports.contains(config.http_port))
    std::cout << "  - The node opens port " << config.http_port << " on " << config.http_address
              << ", where ZooKeeper does not listen. To keep it closed, put admin.enableServer=false into zoo.cfg.\n";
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
