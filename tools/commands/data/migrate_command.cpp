/// `troupe migrate`: the move from a running ZooKeeper. The steps are in migration/operations.

#include <algorithm>
#include <iostream>
#include <memory>

#include "base/java_properties.hpp"
#include "base/plain_text.hpp"
#include "base/secret_file.hpp"
#include "base/text.hpp"
#include "client/zkclient/four_letter_words.hpp"
#include "migration/mirror/recopy.hpp"
#include "migration/operations/advice.hpp"
#include "migration/operations/cut_over.hpp"
#include "persistence/directory/directory_state.hpp"
#include "server/config/listen_addresses.hpp"
#include "server/config/mirror_config.hpp"
#include "server/config/service_paths.hpp"
#include "server/config/zookeeper_unit.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/ensemble_options.hpp"
#include "tools/commands/common/network_access.hpp"
#include "tools/commands/common/progress_bar.hpp"
#include "tools/commands/data/migrate_back.hpp"
#include "tools/commands/data/migrate_in.hpp"
#include "tools/commands/data/zookeeper_directories.hpp"
#include "tools/migration/machine/records.hpp"
#include "tools/migration/machine/systemd.hpp"
#include "tools/migration/machine/withdrawn_access.hpp"
#include "tools/migration/plan/demanded_access.hpp"
#include "tools/migration/status_text.hpp"
#include "tools/migration/system_environment.hpp"

namespace troupe::tools {

namespace {

struct migrate_options {
  ensemble_options nodes;
  ensemble_options zookeeper;
  zookeeper_directories stopped;
  way_back_options back;
  bool skips_znodes = false;
  bool guided = false;
  bool is_dry_run = false;
  bool cancels = false;
  bool ignores_digest = false;
  std::vector<std::string> skipped_checks;
  int status_wait_s = 0;
  int cut_over_wait_s = 60;
  std::uint16_t unused_port = 225;  ///< IANA reserves 225 to 241.
};

client_options zookeeper_of(const migrate_options& o) {
  auto server = o.zookeeper;
  if (server.servers.empty()) throw usage_error("--zookeeper is empty: give ZooKeeper's client ports, HOST:PORT,...");
  if (server.digests.empty()) server.digests = o.nodes.digests;
  server.sasl = o.nodes.sasl;
  server.kerberos_service = o.nodes.kerberos_service;
  server.jaas = o.nodes.jaas;
  return server.connection();
}

/// A configuration file names the peers' hosts. Unless it names their client ports too, they are taken to be like its own.
std::string member_addresses(const node_config& config, const client_options& options) {
  // Members that have both ports list the plain one.
  const bool needs_other_port = !options.tls.authorities.empty() && config.client_port != 0 &&
                                config.secure_client_port != 0 && !config.client_port_tls;
  const auto own_port = config.client_port != 0 && !needs_other_port ? config.client_port : config.secure_client_port;
  std::string addresses;
  for (const auto& member : config.members) {
    const auto port = member.clients.port != 0 && !needs_other_port ? member.clients.port : own_port;
    const bool has_host = member.clients.port != 0 && member.clients.host != "0.0.0.0" && member.clients.host != "::";
    addresses += endpoint{has_host ? member.clients.host : member.address.host, port}.text() + ",";
  }
  return addresses;
}

/// The addresses are names of one node, and its certificate may have only one of them.
std::string first_answering(const client_options& options) {
  const migration::remote_nodes node(options);
  const auto names = node.addresses();
  if (names.size() < 2) return options.servers;
  for (const auto& name : names)
    if (node.ask(name, {}).status) return name;
  return names.front();
}

migration::remote_nodes mirror_nodes_of(const migrate_options& o) {
  auto options = o.nodes.connection();
  if (!o.nodes.servers.empty() || !o.nodes.directory.empty()) return migration::remote_nodes(std::move(options));
  const auto config = config_of(o.nodes.node);
  options.servers = config.members.size() > 1 ? member_addresses(config, options) : first_answering(options);
  return migration::remote_nodes(std::move(options));
}

void print_section(const char* heading, const std::vector<std::string>& lines) {
  if (!lines.empty()) std::cout << heading << "\n";
  for (const auto& line : lines) std::cout << "  - " << line << "\n";
}

migration::check_names skipped_checks_of(const migrate_options& o) {
  return {o.skipped_checks.begin(), o.skipped_checks.end()};
}

std::optional<migration::node_settings> node_settings_of(const migrate_options& o) {
  if (o.nodes.node.empty()) return {};
  const auto config = config_of(o.nodes.node);
  return migration::node_settings{{config.min_session_timeout_ms, config.max_session_timeout_ms,
                                   static_cast<std::int64_t>(config.max_client_connections)},
                                  config.memory_bytes,
                                  config.max_request_bytes,
                                  may_mirror_closed_zookeeper(config),
                                  config.unused_container_timeout_ms != 0};
}

int verify_mirror(const migrate_options& o) {
  const auto nodes = mirror_nodes_of(o);
  migration::remote_ports zookeeper(zookeeper_of(o));
  for (const auto& server : migration::survey_servers(zookeeper))
    if (server.is_troupe)
      throw usage_error(server.address + " is a Troupe node. Name ZooKeeper's client ports in --zookeeper");
  bool has_failed = false;
  const auto view = nodes.ask_all();
  for (const auto& node : view.nodes) {
    if (!node.status) throw std::runtime_error("not verified: " + node.problem);
    if (!node.is_in_sync())
      throw std::runtime_error(node.name() + " is not in sync with ZooKeeper: see `troupe migrate status`");
    migration::remote_ports copy(nodes.options_for(node.address));
    const auto compare = [&](const auto& report) {
      return migration::compare_trees(zookeeper.session(), copy.session(), report);
    };
    const auto found = while_reading("comparing znodes", compare);
    std::cout << migration::describe_comparison(node.address, found);
    has_failed = has_failed || found.has_failed();
  }
  if (const auto why = view.why_not_in_sync(); !why.empty())
    throw std::runtime_error("not every voter was compared: " + why);
  std::cout << (has_failed ? "Not verified. Run `troupe migrate recopy` for a node that differs.\n"
                           : "No difference was found.\n");
  return has_failed ? 1 : 0;
}

int check_zookeeper(const migrate_options& o) {
  const auto node = node_settings_of(o);
  migration::remote_ports ports(zookeeper_of(o));
  const auto survey = [&](const auto& report) { return migration::survey_ensemble(ports, !o.skips_znodes, report); };
  const auto advice = migration::advise(while_reading("reading znodes", survey), node);
  for (const auto& fact : advice.facts) std::cout << fact << "\n";
  print_section("For the Troupe nodes:", advice.settings);
  print_section("Warnings:", advice.warnings);
  print_section("In the way:", advice.obstacles);
  if (advice.obstacles.empty())
    std::cout << (advice.warnings.empty() ? "Nothing stands in the way of a live migration.\n"
                                          : "A live migration is possible, but see the warnings first.\n");
  return advice.obstacles.empty() ? 0 : 1;
}

int show_migration(const migrate_options& o) {
  const auto nodes = mirror_nodes_of(o);
  migration::system_timer clock;
  const auto view =
      migration::await_readiness(nodes, clock, std::chrono::seconds(o.status_wait_s), skipped_checks_of(o));
  std::cout << migration::describe_nodes(view);
  if (!o.zookeeper.servers.empty()) {
    migration::remote_ports ports(zookeeper_of(o));
    std::cout << migration::describe_zookeeper(ports);
  }
  const auto problem = migration::problem_of(view, skipped_checks_of(o));
  if (view.has_left_zookeeper())
    std::cout << (problem.empty() ? "Troupe has taken over." : "After the cut-over: " + problem) << "\n";
  else
    std::cout << (problem.empty() ? "Ready for the cut-over." : "Not ready for the cut-over: " + problem) << "\n";
  return problem.empty() ? 0 : 1;
}

void print_cut_over_plan(const migrate_options& o, const migration::mirror_nodes& nodes,
                         migration::zookeeper_access& zookeeper, const migration::cut_over_options& options) {
  if (!o.guided) {
    print_section("The seal would end ZooKeeper's history for good, and make these nodes its only voters:",
                  migration::plan_seal(nodes, zookeeper, o.unused_port, options).voters);
  } else if (o.stopped.data.empty()) {
    migration::check_begin_guided(nodes, options);
    std::cout << "For 10 minutes the nodes would keep their clients when ZooKeeper stops.\n";
  } else {
    migration::local_files files(o.stopped.servers());
    for (const auto& one : migration::plan_finish_guided(nodes, files, options))
      std::cout << one.address << " would take over, with " << one.transactions << " more transactions from the log\n";
  }
  std::cout << "Dry run: nothing was changed.\n";
}

int cut_over(const migrate_options& o) try {
  if (!o.guided && o.zookeeper.servers.empty())
    throw usage_error(
        "migrate cutover: give --zookeeper=HOST:PORT,... for the seal by reconfig, or --guided for a stop");
  const auto nodes = mirror_nodes_of(o);
  migration::system_timer clock;
  const auto print = [](const std::string& line) { std::cout << line << std::endl; };
  const migration::cut_over_options options{clock, std::chrono::seconds(o.cut_over_wait_s), o.ignores_digest, print,
                                            skipped_checks_of(o)};
  migration::remote_zookeeper zookeeper(o.zookeeper.servers.empty() ? client_options{} : zookeeper_of(o));
  if (o.is_dry_run) {
    print_cut_over_plan(o, nodes, zookeeper, options);
  } else if (!o.guided) {
    migration::seal(nodes, zookeeper, o.unused_port, options);
  } else if (o.cancels) {
    migration::cancel_guided(nodes);
    std::cout << "The guided cut-over is cancelled. The nodes go on mirroring ZooKeeper.\n";
  } else if (!o.stopped.data.empty()) {
    migration::local_files files(o.stopped.servers());
    migration::finish_guided(nodes, zookeeper, files, options);
  } else if (migration::begin_guided(nodes, options)) {
    std::cout
        << "For 10 minutes the nodes keep their clients when ZooKeeper stops. Troupe has not taken over yet. Next:\n"
           "  1. Stop all ZooKeeper servers so that they stay stopped.\n"
           "  2. Then copy the dataDir of a majority of the voters to this machine.\n"
           "  3. Run this command again, with --zookeeper-data=DIR for each copy.\n"
           "If you leave ZooKeeper running instead, run this command with --cancel.\n";
  } else {
    migration::confirm_earlier_take_over(nodes, zookeeper, options);
  }
  return 0;
} catch (const migration::refused& e) {
  throw usage_error(e.what());
}

/// The file's members stand in if this user cannot read the data directory.
std::vector<member_config> known_members(const node_config& config) try {
  const auto stored = persistence::read_directory(config.data_dir).usable_members(config.membership());
  if (!stored) return config.members;
  auto changed = config;
  changed.take_members(*stored);
  return changed.members;
} catch (const persistence::storage_error&) {
  return config.members;
}

/// This machine's node first, and then the other members as its data directory knows them.
migration::remote_way_back way_back_of(const migrate_options& o) {
  auto options = o.nodes.connection();
  if (o.nodes.servers.empty() && o.nodes.directory.empty()) {
    auto config = config_of(o.nodes.node);
    const auto own_port = port_of(with_known_addresses(config), o.nodes.tls).where;
    config.members = known_members(config);
    std::erase_if(config.members, [&](const auto& member) { return member.id == config.id; });
    options.servers = own_port.text() + "," + member_addresses(config, options);
  }
  return {migration::remote_nodes(std::move(options)), o.zookeeper.tls};
}

void warn_about_changed_copies(const migration::migration_record& record) {
  const auto changed = migration::changed_copies(record);
  if (changed.empty()) return;
  complain(
      "ZooKeeper will use its own files, so old passwords and certificates may be valid again. Update its files "
      "before you start it:");
  for (const auto& line : changed) complain("  " + line);
}

/// `definitions`: the system properties that ZooKeeper is known to have.
void compare_with_zookeeper(const node_config& node, const std::filesystem::path& zoo_cfg,
                            const std::vector<std::string>& definitions, way_back_options& options) {
  std::string extended_types;
  for (const auto& one : with_environment_definitions(definitions))
    if (const auto flag = split_definition(one); flag.key == "zookeeper.extendedTypesEnabled")
      extended_types = flag.value;
  // A line of the file overrides a system property.
  for (const auto& line : java_properties(plain_text(read_configuration_file(zoo_cfg).text)))
    if (line.key == "extendedTypesEnabled") extended_types = line.value;
  if (lower_case(extended_types).starts_with("true")) options.ttls.has_extended_types = true;
  node_actor_config caf;
  const auto zookeeper = load_zoo_cfg(zoo_cfg, caf, {"data-dir=unused"}, definitions).loaded;
  // ZooKeeper may accept a file that a node does not. The plan then names the node's demands.
  if (!zookeeper.errors.empty()) return;
  auto& dropped = options.dropped_demands.emplace(migration::dropped_demands(node, zookeeper.config));
  for (auto& text : migration::withdrawn_access(node, zookeeper.config)) dropped.push_back(std::move(text));
}

/// The node.conf that `troupe migrate in` writes says nothing about ZooKeeper, so its zoo.cfg or the record must.
void use_replaced_server(const node_source& named, const node_config& node, way_back_options& options) {
  const auto record = migration::read_migration_record();
  if (record) options.unit = migration::as_to_be_enabled(record->unit);
  if (record && !options.cancels) warn_about_changed_copies(*record);
  auto zoo_cfg = named.zoo_cfg;
  if (record && !std::filesystem::exists(zoo_cfg)) zoo_cfg = record->zoo_cfg;
  if (!std::filesystem::exists(zoo_cfg)) {
    if (record && options.zookeeper_dirs.empty()) options.zookeeper_dirs = record->directories;
    return;
  }
  // The file matters only in place, and cannot be used there if it has errors.
  const auto zookeeper = load_zoo_cfg_ensemble(zoo_cfg);
  if (!zookeeper.loaded.errors.empty() && options.is_in_place) throw usage_error(joined(zookeeper.loaded.errors, "\n"));
  if (options.zookeeper_dirs.empty()) options.zookeeper_dirs = zookeeper.directories;
  options.listed_members = zookeeper.loaded.config.membership();
  auto definitions = record ? record->definitions : std::vector<std::string>();
  definitions.insert(definitions.end(), named.definitions.begin(), named.definitions.end());
  if (options.is_in_place) compare_with_zookeeper(node, zoo_cfg, definitions, options);
}

int return_to_zookeeper(const migrate_options& o) {
  if (o.back.no_wait && o.zookeeper.wants_tls())
    throw usage_error(
        "the nodes cannot ask ZooKeeper over TLS whether it serves the export: leave out --no-wait, and keep this "
        "command running");
  auto env = way_back_of(o);
  auto options = o.back;
  options.servers = o.zookeeper.servers;
  if (const auto& node = o.nodes.node; !node.empty()) {
    const auto config = config_of(node);
    const auto names_directories = [](const std::string& setting) { return setting.starts_with("zookeeper-dirs="); };
    options.zookeeper_dirs = config.zookeeper_dirs;
    // --print-config carries the directories of a zoo.cfg into a node.conf.
    const bool is_converted =
        !config.zookeeper_dirs.empty() && config.data_dir == config.zookeeper_dirs.front() / "troupe";
    options.are_dirs_of_zoo_cfg =
        (!node.zoo_cfg.empty() || is_converted) && std::ranges::none_of(node.settings, names_directories);
    options.max_request_bytes = config.max_request_bytes;
    if (!node.zoo_cfg.empty()) {
      options.listed_members = config.membership();
      options.unit.name = unit_files().unit_of(node.zoo_cfg);
    }
    options.demanded_logins = migration::demanded_logins(config);
    if (with_migrated_configuration(node).config_file == service_paths::node_conf)
      use_replaced_server(node, config, options);
    else if (!node.zoo_cfg.empty() && options.is_in_place)
      compare_with_zookeeper(config, node.zoo_cfg, node.definitions, options);
    if (!options.listed_members.members.empty()) {
      auto as_stored = config;
      as_stored.members = known_members(config);
      options.present_members = as_stored.membership();
    }
  }
  options.lists_nodes = !o.nodes.servers.empty();
  migrate_back(env, std::move(options));
  return 0;
}

int request_recopy(const migrate_options& o) {
  if (o.nodes.node.empty()) throw usage_error("migrate recopy: give the node's --config-file");
  const auto config = config_of(o.nodes.node);
  if (!config.mirrors()) throw usage_error("migrate recopy: this node does not have the key `mirror`");
  const std::filesystem::path directory = config.data_dir;
  const auto is_leader_reachable = [&] {
    return zkclient::find_listener(parse_mirror_servers(config.mirror_servers)).has_value();
  };
  const auto obstacle = mirror::obstacle_to_recopy(directory, is_leader_reachable);
  if (!obstacle.empty()) throw usage_error("migrate recopy: " + obstacle);
  if (!o.is_dry_run) mirror::request_recopy(directory);
  std::cout << "At its next start the node " << (o.is_dry_run ? "would" : "will") << " move its files to "
            << (directory / "before-TIME").string() << ", and copy ZooKeeper's data again.\n";
  return 0;
}

CLI::Option* add_zookeeper_options(CLI::App& command, ensemble_options& to) {
  auto* servers = command.add_option("--zookeeper", to.servers, "ZooKeeper's client ports")->type_name("HOST:PORT,...");
  command
      .add_option("--zookeeper-tls-ca", to.tls.authorities,
                  "connects to ZooKeeper with TLS, and trusts these CA certificates")
      ->type_name("FILE");
  command
      .add_option("--zookeeper-tls-certificate", to.tls.certificate,
                  "the client certificate for ZooKeeper, with its key unless --zookeeper-tls-key is given")
      ->type_name("FILE")
      ->needs("--zookeeper-tls-ca");
  command.add_option("--zookeeper-tls-key", to.tls.key, "the key of that certificate, if it is in a separate file")
      ->type_name("FILE")
      ->needs("--zookeeper-tls-certificate");
  return servers;
}

void add_zookeeper_auth(CLI::App& command, migrate_options& o) {
  command.add_option("--zookeeper-auth", o.zookeeper.digests, "ZooKeeper's superuser, if it differs from --auth")
      ->type_name("USER:PASSWORD")
      ->envname("TROUPE_ZOOKEEPER_AUTH")
      ->transform([](const std::string& text) { return password_text(text); })
      ->allow_extra_args(false);
}

void add_skip_check(CLI::App& command, migrate_options& o) {
  command.add_option("--skip-check", o.skipped_checks, "leaves out these checks of readiness")
      ->type_name("NAME,...")
      ->delimiter(',')
      ->check(CLI::IsMember(migration::skippable_checks()).description(""));
}

CLI::App* add_migrate_verify(CLI::App& parent, migrate_options& o) {
  auto* command = parent.add_subcommand(
      "verify", "Compares each node's tree with ZooKeeper's: data, Stats and ACLs. Changes nothing.");
  o.nodes.add_to(*command);
  add_zookeeper_options(*command, o.zookeeper)->required();
  add_zookeeper_auth(*command, o);
  return command;
}

CLI::App* add_migrate_check(CLI::App& parent, migrate_options& o) {
  auto* command = parent.add_subcommand(
      "check",
      "Reports ZooKeeper's versions, members, ACL schemes and size, and what stands in the way. Changes nothing.");
  add_zookeeper_options(*command, o.zookeeper)->required();
  command->add_option("--auth", o.zookeeper.digests, "a digest identity, preferably the superuser; repeatable")
      ->type_name("USER:PASSWORD")
      ->envname("TROUPE_AUTH")
      ->transform([](const std::string& text) { return password_text(text); })
      ->allow_extra_args(false);
  command->add_option("--jaas", o.nodes.jaas, "logs in by SASL with the Client section of this JAAS file")
      ->type_name("FILE");
  add_node_source_options(*command, o.nodes.node, "the configuration of a node, to compare with ZooKeeper's");
  command->add_flag("--skip-znodes", o.skips_znodes, "does not read every znode's ACL and children");
  return command;
}

CLI::App* add_migrate_status(CLI::App& parent, migrate_options& o) {
  auto* command =
      parent.add_subcommand("status",
                            "Shows each node's lag, whether the trees agree, and which clients are still at\n"
                            "ZooKeeper. The exit code is 0 if the nodes are ready, or have taken over.");
  o.nodes.add_to(*command);
  add_zookeeper_options(*command, o.zookeeper);
  add_skip_check(*command, o);
  command->add_option("--wait", o.status_wait_s, "maximum time to wait until the nodes are ready")
      ->type_name("SECONDS");
  return command;
}

void add_migrate_cutover(CLI::App& parent, migrate_options& o) {
  auto* command =
      parent.add_subcommand("cutover",
                            "Ends ZooKeeper's history, and lets Troupe take over. It can be interrupted and\n"
                            "run again. --server names every node, as clients reach it.");
  o.nodes.add_to(*command);
  add_zookeeper_options(*command, o.zookeeper);
  add_zookeeper_auth(*command, o);
  add_skip_check(*command, o);
  auto* guided = command->add_flag(
      "--guided", o.guided, "without reconfig: run it before you stop ZooKeeper, and then with --zookeeper-data");
  add_zookeeper_directories(*command, o.stopped, "--zookeeper-data");
  command->get_option("--zookeeper-data")->needs(guided);
  command->add_flag("--cancel", o.cancels, "cancels a guided cut-over in which no node has taken over yet")
      ->needs(guided)
      ->excludes("--zookeeper-data");
  command->add_flag("--dry-run", o.is_dry_run, "makes the checks once, prints the plan, and changes nothing")
      ->excludes("--cancel");
  command->add_flag("--ignore-digest", o.ignores_digest,
                    "continues although a node's tree differs from ZooKeeper's digest");
  command->add_option("--wait", o.cut_over_wait_s, "timeout of each step (default: 60)")->type_name("SECONDS");
  command
      ->add_option(
          "--unused-port", o.unused_port,
          "the seal lists two ports for each node, from this one up, at which nothing may listen (default: 225)")
      ->type_name("PORT")
      ->envname("TROUPE_UNUSED_PORT")
      ->check(CLI::Range(1, 65000));
}

CLI::App* add_migrate_back(CLI::App& parent, migrate_options& o) {
  auto* command =
      parent.add_subcommand("back",
                            "Returns to ZooKeeper with all sessions: holds all writes, and exports the data.\n"
                            "It can be interrupted and run again.");
  o.nodes.add_to(*command);
  add_zookeeper_options(*command, o.zookeeper);
  command->add_flag("--in-place", o.back.is_in_place, "ZooKeeper takes the nodes' addresses; run it beside every node")
      ->excludes("--zookeeper");
  command
      ->add_option("--assume-stopped", o.back.stopped, "addresses that do not answer, and at which no ZooKeeper runs")
      ->type_name("HOST:PORT,...")
      ->delimiter(',');
  command->add_option("--into", o.back.into, "an empty directory for the export")->type_name("DIR");
  command->add_flag("--all-at-once", o.back.swaps_at_once,
                    "allows other voters in zoo.cfg, because you stop all nodes before you start ZooKeeper");
  command->add_flag("--accept-open-access", o.back.accepts_open_access,
                    "returns although ZooKeeper's zoo.cfg admits clients that the nodes refuse");
  o.back.ttls.add_to(*command);
  command->add_flag("--no-wait", o.back.no_wait, "exits after the export, and does not wait for ZooKeeper");
  command->add_flag("--cancel", o.back.cancels, "ends the hold, unless ZooKeeper has been started")
      ->excludes("--into", "--zookeeper");
  command->add_flag("--dry-run", o.back.consent.is_dry_run, "makes the checks, prints the plan, and changes nothing");
  command->add_flag("--yes", o.back.consent.yes, "does not ask for confirmation");
  command->add_option("--wait", o.back.timeout_s, "timeout of each step but ZooKeeper's start (default: 60)")
      ->type_name("SECONDS");
  return command;
}

}  // namespace

run_command add_migrate(CLI::App& app) {
  auto options = std::make_shared<migrate_options>();
  auto* command = app.add_subcommand("migrate", "Moves from ZooKeeper to Troupe, and back to it.");
  command->require_subcommand(1);
  const auto migrating_in = add_migrate_in(*command);
  auto* checking = add_migrate_check(*command, *options);
  auto* showing = add_migrate_status(*command, *options);
  auto* verifying = add_migrate_verify(*command, *options);
  add_migrate_cutover(*command, *options);
  auto* returning = add_migrate_back(*command, *options);
  auto* recopying = command->add_subcommand("recopy", "Makes a node copy ZooKeeper's data again at its next start.");
  add_node_source_options(*recopying, options->nodes.node, "the configuration of the node");
  recopying->add_flag("--dry-run", options->is_dry_run, "makes the checks, and changes nothing");
  return [=] {
    if (command->got_subcommand("in")) return migrating_in();
    if (*recopying) return request_recopy(*options);
    if (*checking) return check_zookeeper(*options);
    options->nodes.default_to_local_node();
    if (*returning) return return_to_zookeeper(*options);
    if (*verifying) return verify_mirror(*options);
    return *showing ? show_migration(*options) : cut_over(*options);
  };
}

}  // namespace troupe::tools
