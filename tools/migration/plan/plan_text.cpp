#include "tools/migration/plan/plan_text.hpp"

#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "tools/migration/plan/server_flags.hpp"

namespace troupe::migration {

namespace {

std::string command_with_options(const way_in_request& request) {
  std::string line = "troupe migrate in --zoo-cfg=" + status::shell_word(request.zoo_cfg.string());
  if (!request.log_dir.empty()) line += " --log-dir=" + status::shell_word(request.log_dir.string());
  for (const auto& setting : request.settings) line += " --set=" + status::shell_word(setting);
  for (const auto& definition : request.definitions) line += " -D" + status::shell_word(definition);
  if (request.has_all_properties) line += " --no-other-properties";
  if (request.allows_downtime) line += " --allow-downtime";
  return request.accepts_gaps ? line + " --accept-gaps" : line;
}

const char* heading_for(plan_kind kind) {
  switch (kind) {
    case plan_kind::nothing:
      return "This machine is migrated already, so nothing was changed.\n";
    case plan_kind::set_up_service:
      return "This machine is migrated already, but the service is not set up for it.\nThe plan:\n";
    case plan_kind::amend_service:
      return "This machine is already migrated. These options change its setup.\nThe plan:\n";
    case plan_kind::move_log:
      return "This machine is migrated already. The plan:\n";
    default:
      return "The plan:\n";
  }
}

}  // namespace

std::string plan_text(const migration_plan& plan) {
  if (plan.kind == plan_kind::nothing && plan.starts_node) return "This machine is migrated already.\n";
  std::string text = heading_for(plan.kind);
  if (plan.kind == plan_kind::nothing) return text;
  for (const auto& step : plan.steps) text += "  - " + step + "\n";
  if (plan.kind == plan_kind::import_data) text += "Before you migrate:\n";
  for (const auto& note : plan.notes) text += "  - " + note + "\n";
  return text;
}

const char* question_for(plan_kind kind) {
  switch (kind) {
    case plan_kind::import_data:
      return "Migrate this machine now?";
    case plan_kind::set_up_service:
      return "Set up the service now?";
    case plan_kind::move_log:
      return "Move the transaction log now?";
    default:
      return "Apply them now?";
  }
}

std::vector<std::string> unmatched_ports(const zookeeper_server& server, const node_config& config) {
  auto flags = server.seen.value_or(observed_server{}).flags;
  std::vector<std::string> notes;
  notes.reserve(flags.agents.size());
  for (const auto& agent : flags.agents)
    notes.push_back("The node cannot load the Java agent " + agent +
                    ". If that exports metrics, add --set=metrics-port=PORT and --set=metrics-address=ADDRESS. The "
                    "names of the metrics may differ, so check your alerts.");
  if (flags.properties["java.net.preferIPv4Stack"] == "true" && config.client_address == "0.0.0.0")
    notes.emplace_back(
        "ZooKeeper listens only on IPv4, but for the node 0.0.0.0 includes IPv6. Check the firewall, or name an "
        "address with --set=client-address=ADDRESS.");
  auto closed = server.seen.value_or(observed_server{}).ports;
  for (const auto port : {config.client_port, config.secure_client_port, config.http_port, config.metrics_port,
                          config.secure_metrics_port})
    closed.erase(port);
  for (const auto& member : config.members) {
    if (member.id != config.id) continue;
    closed.erase(member.address.port);
    closed.erase(member.election_port);
  }
  if (!closed.empty())
    notes.push_back("These ports of ZooKeeper, such as JMX, will close: " +
                    joined(closed, ", ", [](auto port) { return std::to_string(port); }) + ".");
  return notes;
}

std::vector<std::string> advice_for_own_start(const plan_input& in, const node_config& config) {
  const auto& seen = in.machine.zookeeper.seen;
  std::vector<std::string> notes;
  // The values may be passwords.
  if (const auto missing = properties_not_given(in); !missing.empty())
    notes.push_back(
        "ZooKeeper has these system properties. Give them to `troupe node` with -D: " + joined(missing, ", ") + ".");
  if (config.http_port != 0 && is_loopback(config.http_address) && seen && seen->ports.contains(config.http_port))
    notes.push_back("The node opens the admin port " + std::to_string(config.http_port) +
                    " only on loopback. If other machines use it, put admin.enableServer=true into zoo.cfg.");
  return notes;
}

std::string migration_line_text(const plan_input& in) {
  const auto& server = in.machine.zookeeper;
  if (!server.unit_problem.empty()) return manual_stop_text(in);
  return std::string("This line migrates the machine") + (server.process != 0 ? "" : ", once ZooKeeper runs again") +
         ":\n  " + command_with_options(in.request) + " --swap-services --yes";
}

std::string manual_stop_text(const plan_input& in) {
  return "--swap-services cannot stop this ZooKeeper server, because " + in.machine.zookeeper.unit_problem +
         ". Give the server a unit of its own. Or stop it yourself, keep it from starting, and then run:\n  " +
         command_with_options(in.request) + " --yes && systemctl enable --now troupe";
}

std::string recovery_text(const plan_input& in, bool needs_cancel) {
  const auto cancel = "systemctl disable --now troupe && " + command_with_options(in.request) + " --cancel --yes && ";
  return "The migration has failed, and ZooKeeper may be stopped. Correct the cause and run this command again, or "
         "start ZooKeeper again with this line:\n  " +
         (needs_cancel ? cancel : "") + start_zookeeper_line(in.machine.zookeeper.unit);
}

}  // namespace troupe::migration
