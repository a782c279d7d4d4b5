#include "tools/migration/plan/migration_plan.hpp"

#include <algorithm>

#include "base/java_properties.hpp"
#include "base/text.hpp"
#include "server/config/configuration_value.hpp"
#include "server/config/service_paths.hpp"
#include "tools/migration/plan/demanded_access.hpp"
#include "tools/migration/plan/plan_text.hpp"
#include "tools/migration/plan/planned_conf.hpp"
#include "tools/migration/plan/server_flags.hpp"

namespace troupe::migration {

namespace {

void add_all(std::vector<std::string>& to, const std::vector<std::string>& more) {
  to.insert(to.end(), more.begin(), more.end());
}

plan_kind kind_of(const plan_input& in) {
  const auto& machine = in.machine;
  if (!machine.is_zoo_cfg_gone && !is_migrated(machine.data)) return plan_kind::import_data;
  if (!machine.service)
    return place_node(in, machine.data.node_dir, false).changes_anything() ? plan_kind::move_log : plan_kind::nothing;
  const auto& service = *machine.service;
  // Purging the package resets the service, which would then serve an empty tree at ZooKeeper's port.
  if (!service.flags.config_file.empty() && !in.files.has_node_files(service.data_dir) &&
      (service.bootstraps || service.data_dir != machine.present_dir))
    return plan_kind::set_up_service;
  return has_new_options(in) ? plan_kind::amend_service : plan_kind::nothing;
}

// ---- guards

void require_startable_service(const machine_facts& machine) {
  if (!machine.service)
    throw refused(
        "--swap-services needs the service of Troupe's .deb or RPM. Install the package. Or stop ZooKeeper yourself, "
        "run this command without that option, and start the node");
  if (!machine.service->is_startable)
    throw refused("troupe.service cannot be started, because it is masked or systemd does not run on this machine");
}

/// With --swap-services the command guesses nothing. It reads the process, or continues its own run, which has read the process.
void require_running_server(const machine_facts& machine) {
  const auto& server = machine.zookeeper;
  const bool continues = server.seen && server.seen->is_of_swap;
  if (server.process != 0 || continues || machine.data.was_interrupted) return;
  throw refused("ZooKeeper does not run, so its flags and its demand for logins cannot be read. Start it first:\n  " +
                start_zookeeper_line(server.unit) +
                "\nIf it cannot start, leave out --swap-services, and then run: systemctl enable --now troupe");
}

void require_no_other_node(const machine_facts& machine) {
  if (!machine.service || !machine.node_runs) return;
  throw refused(
      "troupe.service runs already, but not with ZooKeeper's data, so clients that reach it see another tree. Stop it "
      "at once, and run this command again: systemctl disable --now troupe");
}

// ---- parts of the plan

void plan_service(const plan_input& in, migration_plan& plan, planned_conf conf,
                  const std::filesystem::path& present_dir) {
  const bool amends = plan.kind == plan_kind::amend_service;
  plan.placement = place_node(in, present_dir, !amends);
  auto& draft = conf.draft;
  draft.values["data-dir"] = troupe::quoted(plan.placement.data_dir.string());
  draft.own.erase("data-dir");
  auto loaded = draft.load();
  if (!loaded.errors.empty()) throw refused(joined(loaded.errors, "\n"));
  plan.config = std::move(loaded.config);
  for (const auto& written : {std::filesystem::path(plan.config.backup.to), plan.config.audit_file})
    if (written.is_absolute() && !in.files.look_at(written).zookeeper_folder.empty())
      throw refused(written.string() + ": " + objection_to(in, written));

  const auto& server = in.machine.zookeeper;
  const auto& earlier = in.machine.service->record;
  service_files files{draft,
                      file_copies(in, draft, plan.config),
                      conf.is_private || draft.has_passwords(),
                      {server.zoo_cfg, server.directories, server.unit, conf.definitions}};
  files.record.generated = files.copies.applied_to(draft, service_paths::copied_secrets_dir).generated();
  // A copy that replaces an earlier one is still compared with ZooKeeper's file.
  if (amends && earlier) files.record.originals = earlier->originals;
  for (const auto& [original, name] : files.copies.names()) files.record.originals.emplace(name, original);

  plan.steps.push_back(std::string("Write the configuration to ") + service_paths::node_conf +
                       ", which you edit from now on.");
  if (!draft.own.empty()) plan.steps.push_back("Keep your own keys in it: " + joined(draft.own, ", ") + ".");
  add_all(plan.steps, files.copies.steps(in.files));
  std::set<std::string> names;
  for (const auto& definition : conf.definitions)
    if (auto name = split_definition(definition).key; affects_node(name)) names.insert(std::move(name));
  if (!names.empty()) plan.steps.push_back("Apply these system properties: " + joined(names, ", ") + ".");
  add_all(plan.notes, conf.losses);
  add_all(plan.warnings, conf.warnings);
  plan.service = std::move(files);
}

/// The operator starts the node with the options of this command, so they must demand all that the server's properties demand.
void require_demands_in_options(const plan_input& in, const node_config& node) {
  const auto server =
      translate_for_migration(in.files, in.request.zoo_cfg, in.request.settings, definitions_for_node(in));
  auto dropped = dropped_demands(server.loaded.config, node);
  if (has_open_peers(node) && !has_open_peers(server.loaded.config)) dropped.emplace_back("authenticated peers");
  if (dropped.empty()) return;
  throw refused("ZooKeeper's system properties demand " + joined(dropped, " and ") +
                ", but a node with these options would not. Give these properties with -D, to this command and to "
                "`troupe node`: " +
                joined(properties_not_given(in), ", "));
}

void plan_own_node(const plan_input& in, migration_plan& plan) {
  auto zookeeper = translate_for_migration(in.files, in.request.zoo_cfg, in.request.settings, in.request.definitions);
  plan.config = std::move(zookeeper.loaded.config);
  require_demands_in_options(in, plan.config);
  plan.placement = place_node(in, in.machine.data.node_dir, false);
  add_all(plan.warnings, zookeeper.remarks);
  add_all(plan.notes, advice_for_own_start(in, plan.config));
}

/// Dependent units cause a refusal only while ZooKeeper still serves. Once the operator has stopped ZooKeeper, a refusal would only
/// prolong the outage.
void plan_stops(const plan_input& in, migration_plan& plan) {
  const auto& server = in.machine.zookeeper;
  const bool swaps = in.request.swaps_services;
  const bool is_before_outage = in.machine.service && (swaps || in.request.is_dry_run);
  const bool retries = in.machine.service && in.machine.service->is_started;
  if (!server.dependencies.empty() && server.unit_problem.empty()) {
    const auto text = dependencies_text(server.unit.name, server.dependencies);
    if (is_before_outage)
      plan.obstacles.push_back(text);
    else
      plan.notes.push_back("Afterwards, start the following units again, because " + text);
  }
  if (retries && !swaps && in.request.is_dry_run)
    plan.obstacles.emplace_back(
        "troupe.service keeps trying to start. It would take the port when ZooKeeper stops, and serve an empty tree. "
        "Stop it first: systemctl disable --now troupe");
  if (retries) plan.steps.emplace_back("Stop troupe.service, which keeps trying to start without ZooKeeper's data.");
  if (retries && !swaps) plan.stop_commands = {{"stop", "troupe.service"}};
  if (!swaps) return;
  if (!server.unit_problem.empty()) plan.obstacles.push_back(manual_stop_text(in));
  plan.stop_commands = stop_zookeeper_commands(server.unit);
  // If troupe.service stayed enabled, it would serve an empty tree after a reboot before the import.
  plan.stop_commands.insert(plan.stop_commands.begin(), {"disable", "--now", "troupe.service"});
  plan.steps.push_back("Stop " + server.unit.name + ", and " + (server.unit.is_maskable ? "mask" : "disable") + " it.");
}

/// The JVM also reads flags from files that we do not parse, so only a test client shows for certain that ZooKeeper demands a login.
void plan_access(const plan_input& in, migration_plan& plan) {
  const auto& server = in.machine.zookeeper;
  if (!server.seen) return;
  if (server.seen->anonymous == anonymous_access::unknown && server.process != 0)
    plan.notes.emplace_back(
        "ZooKeeper did not answer a test client, which is normal once it has lost its quorum. The command therefore "
        "relies on zoo.cfg and the flags of ZooKeeper's process to decide whether clients must log in.");
  if (server.seen->anonymous != anonymous_access::refused || !plan.config.enforced_schemes.empty()) return;
  const auto& request = in.request;
  const bool is_wanted = defines(request.definitions, "zookeeper.sessionRequireClientSASLAuth") ||
                         defines(request.definitions, "zookeeper.enforce.auth.enabled") ||
                         defines(request.settings, "enforce-auth-schemes");
  const std::string text =
      "ZooKeeper refuses a client without a login, but the node would admit it. Add "
      "-Dzookeeper.sessionRequireClientSASLAuth=true -Djava.security.auth.login.config=FILE for SASL, or "
      "-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=LIST for other schemes";
  if (!is_wanted) throw refused(text);
  plan.warnings.push_back(text);
}

/// A ZooKeeper server and a node never form a quorum together. With all voters up, the next machine ends any pause. Otherwise the
/// service would stay down for longer than the operator expects.
void plan_quorum(const plan_input& in, migration_plan& plan) {
  std::map<voter_state, std::vector<node_id>> voters;
  for (const auto& [id, state] : in.machine.other_voters) voters[state].push_back(id);
  const auto members = plan.config.membership();
  const auto is_quorum_with_self = [&](std::vector<node_id> ids) {
    ids.push_back(plan.config.id);
    return members.quorum(ids);
  };
  const auto& down = voters[voter_state::down];
  if (down.empty() || !is_quorum_with_self(voters[voter_state::zookeeper])) return;
  if (members.quorum(voters[voter_state::zookeeper]) || is_quorum_with_self(voters[voter_state::node])) return;
  const auto name = [&](node_id id) { return std::to_string(id) + " at " + members.find(id)->address.host; };
  const auto text =
      (down.size() == 1 ? "server " + name(down.front()) + " is" : "the servers " + joined(down, ", ", name) + " are") +
      " down, so this step would stop ZooKeeper's quorum, and nothing would serve until a majority of "
      "the voters has migrated";
  if (in.request.allows_downtime)
    plan.warnings.push_back(text);
  else
    plan.obstacles.push_back(text + ". Start all voters first, or accept the outage with --allow-downtime");
}

void plan_import(const plan_input& in, migration_plan& plan) {
  const auto& machine = in.machine;
  // This guard comes first, because during the way back a running node has the right data and must not be stopped.
  require_importable(machine.data);
  require_no_other_node(machine);
  if (in.request.swaps_services) require_running_server(machine);
  plan_stops(in, plan);
  const auto after_stops = std::ssize(plan.steps);
  plan.notes.emplace_back(
      "Replace any job that copies the data with tar or rsync by the key `backup`. Such a copy of a running node may "
      "not start.");
  if (machine.service)
    plan_service(in, plan, conf_from_zookeeper(in), machine.data.node_dir);
  else
    plan_own_node(in, plan);
  plan_access(in, plan);
  plan_quorum(in, plan);
  plan.steps.insert(plan.steps.begin() + after_stops,
                    {"Import these files into " + plan.placement.data_dir.string() + ".",
                     "Rename " + (machine.zookeeper.directories.front() / "version-2").string() +
                         ", and put a file in its place, so that ZooKeeper cannot start here."});
  add_all(plan.notes, unmatched_ports(machine.zookeeper, plan.config));
  // The advice names an option. A container's entry point gets no advice, because its user cannot add options.
  if (machine.service || in.request.is_dry_run) add_all(plan.notes, disk_advice(in, plan.placement));
}

void plan_service_change(const plan_input& in, migration_plan& plan) {
  const auto& machine = in.machine;
  if (plan.kind == plan_kind::set_up_service)
    plan_service(in, plan, conf_from_zookeeper(in), machine.data.node_dir);
  else
    plan_service(in, plan, amended_conf(in), machine.present_dir);
  if (plan.placement.changes_anything()) add_all(plan.notes, disk_advice(in, plan.placement));
  const bool needs_stopped_node = plan.kind != plan_kind::amend_service || plan.placement.changes_anything();
  if (machine.node_runs && needs_stopped_node && !in.request.is_dry_run)
    plan.obstacles.emplace_back(
        "nothing was changed, because the node runs. Stop it first, on one machine at a time: systemctl stop troupe");
}

void explain_unchanged_machine(const plan_input& in, migration_plan& plan) {
  if (!in.machine.service && !(in.request.definitions.empty() && in.request.settings.empty()))
    plan.warnings.emplace_back("without the service, --set and -D take effect only if you give them to `troupe node`");
}

}  // namespace

migration_plan plan_migration(const plan_input& in) {
  if (in.request.swaps_services) require_startable_service(in.machine);
  migration_plan plan{.kind = kind_of(in), .starts_node = in.request.swaps_services};
  const auto& node_dir = in.machine.data.node_dir;
  if ((plan.kind == plan_kind::nothing || plan.kind == plan_kind::set_up_service) && !in.files.has_node_files(node_dir))
    plan.warnings.push_back(node_dir + " has no data: the node copies it from its peers, or needs a restore");
  if (plan.kind == plan_kind::nothing)
    explain_unchanged_machine(in, plan);
  else if (plan.kind == plan_kind::import_data)
    plan_import(in, plan);
  else if (plan.kind == plan_kind::move_log)
    plan.placement = place_node(in, node_dir, false);
  else
    plan_service_change(in, plan);
  require_space_for_moves(in, plan.config, plan.placement, plan.warnings);
  add_all(plan.steps, move_steps(in, plan.placement));
  if (plan.starts_node) plan.steps.emplace_back("Enable and start troupe.service.");
  return plan;
}

std::vector<std::string> judge_start(const migration_plan& plan, const actors::check_result& result) {
  if (!result.errors.empty())
    throw refused(
        (plan.service ? "the service, whose user is troupe, could not start:\n" : "the node could not start:\n") +
        joined(result.errors, "\n"));
  std::vector<std::string> warnings;
  warnings.reserve(result.repository_errors.size());
  for (const auto& error : result.repository_errors) warnings.push_back("backups would fail: " + error);
  const auto text_of = [](const actors::peer_problem& one) {
    return "node " + std::to_string(one.peer) + ": " + one.reason;
  };
  if (!result.refusals.empty())
    throw refused("this node could not join the nodes that are migrated already:\n" +
                  joined(result.refusals, "\n", text_of));
  // The warnings are only predictions. They are wrong if a peer has accepted the certificate, or if this node has served with it.
  if (result.certificate_warnings.empty() || !result.accepting_peers.empty()) return warnings;
  add_all(warnings, result.certificate_warnings);
  if (plan.kind == plan_kind::amend_service) return warnings;
  throw refused(
      "the migrated nodes would have no quorum, although ZooKeeper may accept this certificate:\n" +
      joined(result.certificate_warnings, "\n") +
      "\nUnlike ZooKeeper, a node does not look up the name of an address. If only the name differs, write the "
      "certificates' names into the server lines of zoo.cfg on all machines; ZooKeeper needs no restart for this "
      "migration. Or add --set=peer-tls-verify-names=false, which admits every certificate of the CA as a peer");
}

}  // namespace troupe::migration
