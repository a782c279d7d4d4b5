#include "tools/commands/common/ensemble_nodes.hpp"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/text.hpp"
#include "cluster/members/member_lines.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/pause.hpp"
#include "persistence/directory/start_progress.hpp"
#include "persistence/store/disk_space.hpp"
#include "server/config/listen_addresses.hpp"
#include "server/node/container.hpp"
#include "server/node/disk_usage_meter.hpp"
#include "server/node/local_status.hpp"
#include "server/node/start_record.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/network_access.hpp"
#include "tools/commands/node/ensemble_directory.hpp"
#include "tools/commands/node/process.hpp"

namespace troupe::tools {

namespace {

/// HOST:PORT, also of an address as a browser shows it.
std::string authority_of(std::string address) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (address.starts_with(scheme)) address.erase(0, scheme.size());
  }
  return address.substr(0, address.find('/'));
}

/// Only the user may choose a port without TLS after asking for TLS.
void require_wanted_tls(http_port& port, const ensemble_options& options) {
  if (port.tls || !options.wants_tls() || !port.problem.empty()) return;
  port.problem = "TLS was asked for, but the HTTP port " + port.where.text() +
                 " has none: set http-tls = true, or allow clear text by naming the node only as --node=http://" +
                 port.where.text();
}

/// A node that has exited on a full or read-only disk cannot report that itself.
std::optional<status::full_disk> full_disk_of_stopped_node(const node_config& config) try {
  if (persistence::is_used_by_node(config.data_dir)) return std::nullopt;
  if (persistence::has_read_only_volume(config.data_dir)) return status::full_disk{.is_read_only = true};
  // A node starts below `min-free-space`, and accepts the deletes that make room. It needs only this much for that.
  const health::disk_budget budget(16 * health::disk_budget::mib);
  const auto allowance = budget.decide({.on = persistence::measure_volumes(config.data_dir)});
  if (allowance.level != health::state::critical && allowance.shortage.cause != health::disk_shortage::kind::inodes)
    return std::nullopt;
  actors::disk_usage_meter meter(config.data_dir);
  return status::full_disk{
      {.disk_space = allowance.level, .disk_free_bytes = allowance.free_bytes, .shortage = allowance.shortage},
      meter.get(allowance.shortage.place, actors::repository_directory_of(config), std::chrono::seconds(3))};
} catch (const persistence::storage_error&) {
  return std::nullopt;  // The data directory does not exist yet, or this user may not reach it.
}

std::optional<std::string> local_status_of(const std::filesystem::path& data_dir) {
  // The process id in an unused lock file may be that of another node by now.
  if (!persistence::is_used_by_node(data_dir)) return std::nullopt;
  return actors::read_local_status(read_pid(data_dir / "lock"));
}

operations::named_node describe_node(const node_config& config, const word_port& port,
                                     const ensemble_options& options) {
  auto http = http_port_of(config, options.tls);
  // The request for the status has no login. Without its answer, a node that refuses `diag` would show no findings.
  if (!is_loopback(http.where.host)) require_wanted_tls(http, options);
  return {.id = config.id,
          .port = port.where,
          .client_address = config.clients(),
          .http = http,
          .start_progress = persistence::read_start_progress(config.data_dir),
          .disk = full_disk_of_stopped_node(config),
          .read_local_status = [data_dir = config.data_dir] { return local_status_of(data_dir); },
          .request_local_check = [lock = config.data_dir /
                                         "lock"] { actors::request_local_restart_check(read_pid(lock)); }};
}

status::deployment deployment_of(const ensemble_node& node) {
  return {.started_by = status::deployment::kind::troupe_up,
          .name = node.directory.parent_path().string(),
          .config_file = node.config_file().string(),
          .data_dir = node.config.data_dir.string()};
}

status::deployment deployment_of(const node_source& source, const node_config& config) {
  const bool is_recorded = ::access(actors::start_record_file(config.data_dir).c_str(), F_OK) == 0;
  const bool is_service =
      !is_recorded && source.file().string().starts_with("/etc/") && ::access("/run/systemd/system", F_OK) == 0;
  return {.started_by = is_service ? status::deployment::kind::systemd : status::deployment::kind::foreground,
          .name = is_recorded ? std::filesystem::absolute(config.data_dir).string() : "",
          .config_file = std::filesystem::absolute(source.file()).string(),
          .is_zoo_cfg = !source.zoo_cfg.empty(),
          .data_dir = config.data_dir.string(),
          .container = container_node_source().has_file_of(source) ? actors::container_id() : ""};
}

operations::surveyed_ensemble survey_directory(const ensemble_options& options, bool wants_restart_checks) {
  const auto nodes = read_ensemble(std::filesystem::absolute(options.directory).lexically_normal());
  std::vector<word_port> ports;
  std::vector<operations::named_node> described;
  for (const auto& node : nodes) {
    ports.push_back(port_of(node.config, options.tls));
    auto& one = described.emplace_back(describe_node(node.config, ports.back(), options));
    one.deployed = deployment_of(node);
    one.pid = node.state() == process_state::running ? static_cast<std::uint32_t>(node.pid()) : 0;
  }
  network_access access(ports);
  const auto& first = nodes.front().config;
  return operations::survey({described, first.ensemble, first.membership(), wants_restart_checks}, access);
}

/// The status that was read from the node's process does not show why this command cannot use the client port. A command that
/// repeats its survey reports each cause once.
void report_silent_port(const endpoint& port, network_access& access) {
  static std::string reported;
  const auto problem = access.problem_of(port);
  if (std::exchange(reported, problem) != problem && !problem.empty())
    complain("the status comes from the node's process, because its client port " + port.text() +
             " does not answer: " + problem);
}

operations::surveyed_ensemble survey_configured_node(const ensemble_options& options, bool wants_restart_checks) {
  const auto config = with_known_addresses(config_of(options.node));
  auto members = config.membership();
  try {
    members = persistence::read_directory(config.data_dir).usable_members(members).value_or(members);
  } catch (const std::exception&) {
    // The data directory belongs to the service's user; the configuration file will do.
  }
  members = troupe::members::with_listed_ports(std::move(members), config.listed_ports());
  const auto port = port_of(config, options.tls);
  auto node = describe_node(config, port, options);
  node.deployed = deployment_of(options.node, config);
  bool has_read_process = false;
  node.read_local_status = [&] {
    has_read_process = true;
    return local_status_of(config.data_dir);
  };
  network_access access({port});
  auto surveyed = operations::survey({{node}, config.ensemble, members, wants_restart_checks}, access);
  if (has_read_process && surveyed.now.view.self == config.id) report_silent_port(port.where, access);
  return surveyed;
}

std::vector<http_port> named_http_ports(const ensemble_options& options) {
  std::vector<http_port> ports;
  const auto add = [&](const std::string& name, const node_config& config, const std::filesystem::path& file) {
    if (config.http_port == 0)
      throw usage_error(name + " has no HTTP port: set http-port in " + file.string() +
                        ", or read its server log. `troupe status` lists the findings without that port");
    ports.push_back(http_port_of(config, options.tls));
  };
  if (!options.servers.empty()) return operations::http_ports_of(survey_ensemble(options));
  if (!options.node.empty()) add("the node", config_of(options.node), options.node.file());
  if (!options.directory.empty())
    for (const auto& node : read_ensemble(options.directory)) add(node.name(), node.config, node.config_file());
  return ports;
}

}  // namespace

ensemble_options or_local_node(ensemble_options options) {
  if (!options.default_to_local_node()) options.servers = "127.0.0.1:2181";
  return options;
}

operations::surveyed_ensemble survey_ensemble(const ensemble_options& given, bool wants_restart_checks) {
  const auto options = or_local_node(given);
  if (options.servers.empty())
    return options.directory.empty() ? survey_configured_node(options, wants_restart_checks)
                                     : survey_directory(options, wants_restart_checks);
  network_access access({word_port{{}, options.tls_of_servers()}});
  operations::named_ensemble named{.wants_restart_checks = wants_restart_checks};
  for (const auto& port : parse_servers(options.servers)) named.nodes.push_back({.port = port});
  return operations::survey(named, access);
}

void add_http_port_option(CLI::App& command, std::vector<std::string>& addresses) {
  command
      .add_option("--node", addresses, "asks the node with this HTTP port; use the prefix https:// for TLS; repeatable")
      ->type_name("HOST:PORT")
      ->allow_extra_args(false);
}

std::vector<http_port> find_http_ports(const ensemble_options& options, const std::vector<std::string>& addresses) {
  if (!options.node.empty() && (!options.directory.empty() || !addresses.empty()))
    throw usage_error("give a configuration file, or --dir and --node, not both");
  auto found = named_http_ports(addresses.empty() ? or_local_node(options) : options);
  for (auto& port : found) require_wanted_tls(port, options);
  for (const auto& text : addresses) {
    const bool tls = text.starts_with("https://") || (options.wants_tls() && !text.starts_with("http://"));
    const auto where = parse_endpoint(authority_of(text));
    if (!where) throw usage_error("--node=" + text + " is not HOST:PORT, the HTTP port of a node");
    found.push_back({*where, tls});
  }
  for (auto& port : found) {
    port.authorities = options.tls.authorities;
    port.certificate = options.tls.certificate;
    port.key = options.tls.key;
  }
  return found;
}

status::deployment find_local_node(const ensemble_options& options) {
  if (!options.directory.empty()) {
    const auto nodes = read_ensemble(options.directory);
    const auto running = std::ranges::find(nodes, process_state::running, &ensemble_node::state);
    return deployment_of(running != nodes.end() ? *running : nodes.front());
  }
  const auto surveyed = survey_ensemble(options);
  // Paths and process ids repeat between containers, so only the address shows that a node is on this machine.
  const auto* report = surveyed.now.view.report_of(surveyed.now.view.self);
  if (report != nullptr && is_loopback(surveyed.answered_at.host)) {
    const auto owner = read_pid(std::filesystem::path(report->deployed.data_dir) / "lock");
    if (owner != 0 && owner == static_cast<pid_t>(report->deployed.pid)) return report->deployed;
  }
  throw usage_error("this command needs the files of a node, and --server=" + options.servers +
                    " has reported none that this user can read here; run it as the node's user on its machine, with "
                    "--server=127.0.0.1:PORT or --config-file=FILE");
}

}  // namespace troupe::tools
