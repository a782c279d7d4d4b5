#include "tools/commands/data/migrate_in.hpp"

#include <iostream>
#include <memory>
#include <utility>

#include "base/text.hpp"
#include "persistence/directory/set_aside.hpp"
#include "server/config/service_paths.hpp"
#include "server/node/stale_import.hpp"
#include "tools/commands/common/network_access.hpp"
#include "tools/commands/common/node_source.hpp"
#include "tools/commands/data/import_writing.hpp"
#include "tools/commands/data/migration_consent.hpp"
#include "tools/migration/machine/inspect_server.hpp"
#include "tools/migration/machine/install_service.hpp"
#include "tools/migration/machine/migrating_machine.hpp"
#include "tools/migration/machine/move_files.hpp"
#include "tools/migration/machine/read_machine.hpp"
#include "tools/migration/machine/records.hpp"
#include "tools/migration/machine/systemd.hpp"
#include "tools/migration/machine/try_start.hpp"
#include "tools/migration/plan/plan_text.hpp"
#include "tools/migration/plan/planned_conf.hpp"
#include "tools/migration/plan/server_flags.hpp"
#include "tools/migration/stopped_servers.hpp"

namespace troupe::tools {

namespace {

using migration::plan_kind;

struct way_in_options {
  migration::way_in_request request;
  bool yes = false;
  bool cancels = false;
  bool keeps_node_data = false;
  bool leaves_service = false;
};

migration::way_in_request with_data_dir(migration::way_in_request request) {
  migration::node_conf_draft draft;
  draft.set_own(request.settings);
  const auto folder = std::filesystem::absolute(request.zoo_cfg).parent_path();
  if (const auto named = draft.string_of("data-dir"); !named.empty())
    request.data_dir = (folder / named / "").lexically_normal().parent_path();
  return request;
}

migration::service_flags flags_of_service() {
  const auto source = local_node_source();
  return {source.config_file, source.zoo_cfg, source.settings, source.definitions};
}

migration::own_import read_own_files(const zookeeper::server_files& files, const node_config& config, bool prints) {
  migration::own_import data;
  data.has_other_voters = !config.membership().quorum({config.id});
  zookeeper::server_state read;
  if (!files.without_log || zookeeper::holds_zookeeper(files.data))
    read = while_showing("reading " + files.data.string(), [&] { return zookeeper::read_server(files); });
  const auto stored = zookeeper::read_epochs(files.data);
  if (read.tree.zxid == 0) {
    if (!data.has_other_voters)
      throw usage_error(files.data.string() + ": has no transaction, so there is nothing to migrate");
    // If the whole ensemble were like this server, no node would get data, and nothing would ever serve.
    if (stored.current != 0)
      throw usage_error(files.data.string() +
                        ": has no transaction. If ZooKeeper has never had a client, connect one first. If only this "
                        "server lacks the data, empty its folders version-2, and run this command again");
    complain(files.data.string() + ": has no transaction, so this node votes only once all other voters are present");
    return data;
  }
  if (data.has_other_voters && stored.accepted == 0)
    throw usage_error(files.data.string() +
                      ": has the files of a standalone server, but zoo.cfg lists an ensemble; use `troupe import`");
  // In an ensemble, the other voters have what this server lacks.
  if (files.without_log && !data.has_other_voters && !files.accepts_gaps)
    throw usage_error(files.log.string() +
                      ": has no transaction log, so the writes after the last snapshot may be missing. Mount the disk "
                      "of the log. If ZooKeeper has written nothing since that snapshot, add --accept-gaps");
  if (files.without_log)
    read.warnings.push_back(files.log.string() + ": has no transaction log, so only the snapshot is read");
  auto converted = with_progress("converting", [&](const persistence::progress& on_progress) {
    return zookeeper::to_checkpoint(read.tree, on_progress);
  });
  if (prints) print_import_source(read, converted);
  data.epochs = migration::inherit_epochs(stored, read.tree.zxid);
  data.checkpoint = std::move(converted.checkpoint);
  return data;
}

/// At ZooKeeper's own client port. An error in its configuration is left to the plan.
migration::anonymous_access try_client_of(const migration::plan_input& in) try {
  const auto zookeeper = migration::translate_for_migration(in.files, in.machine.zookeeper.zoo_cfg, in.request.settings,
                                                            migration::definitions_for_node(in));
  const auto port = port_of(zookeeper.loaded.config, {});
  zkclient::client_options options;
  options.servers = port.where.text();
  options.tls = port.tls;
  return migration::try_client(std::move(options));
} catch (const migration::refused&) {
  return migration::anonymous_access::unknown;
}

void record_server(const migration::machine_facts& machine, bool is_of_swap) {
  const auto& server = machine.zookeeper;
  if (server.process == 0) return;
  migration::server_record record{server.directories.front(), server.unit, server.seen.value()};
  record.seen.is_of_swap = is_of_swap;
  migration::write_server_record(record, machine.service.has_value());
}

/// Completes the facts of `read_machine` with those that need the lock of `files`, or that matter only for an import.
migration::machine_facts with_state_of_data(migration::machine_facts machine, const migration::way_in_request& request,
                                            migration::migrating_machine& files) {
  machine.data.node_dir = files.node_dir().string();
  if (machine.is_zoo_cfg_gone) return machine;
  files.require_fenceable();
  if (!request.is_dry_run) files.lock();
  machine.data = files.survey_zookeeper();
  if (migration::is_migrated(machine.data) || machine.node_runs) return machine;
  auto& server = machine.zookeeper;
  if (server.process != 0) {
    server.seen.value().anonymous = try_client_of({request, machine, migration::local_lookups(machine)});
    machine.other_voters = migration::probe_other_voters(server);
  }
  // A script may stop ZooKeeper and go on although this run has failed, so the record is written before any refusal.
  record_server(machine, false);
  machine.data = files.survey();
  server.dependencies = migration::dependencies_on(server.unit, request.is_dry_run || request.swaps_services);
  return machine;
}

/// One migration: the facts and the plan are fixed by the constructor. `migrate` tries the plan, prints it, asks, and applies it.
class way_in_run {
 public:
  way_in_run(const migration::way_in_request& request, migration_consent consent, migration::machine_facts machine,
             migration::migrating_machine& files)
      : request_(request),
        consent_(consent),
        files_(files),
        machine_(with_state_of_data(std::move(machine), request, files)),
        lookups_(machine_),
        plan_(make_plan()) {}

  void migrate();

 private:
  const migration::zookeeper_server& server() const { return machine_.zookeeper; }
  migration::plan_input input() const { return {request_, machine_, lookups_}; }
  migration::migration_plan make_plan() const;
  std::vector<std::string> try_plan();
  void read_data(bool is_final);
  void confirm_stopped() const;
  void stop_units();
  void apply();
  void swap_services();
  /// An earlier --swap-services has stopped ZooKeeper, and has not finished the import.
  bool continues_swap() const;
  [[noreturn]] void fail_during_outage(const std::exception&) const;
  void print_next_steps() const;

  const migration::way_in_request& request_;
  const migration_consent consent_;
  migration::migrating_machine& files_;
  const migration::machine_facts machine_;
  const migration::local_lookups lookups_;
  const migration::migration_plan plan_;
  migration::own_import data_;
  /// The files from which `data_` was read, once ZooKeeper is stopped.
  std::optional<migration::stopped_servers> watched_;
  bool has_stopped_units_ = false;
};

bool way_in_run::continues_swap() const {
  const bool has_begun = machine_.data.was_interrupted || (server().seen && server().seen->is_of_swap);
  return request_.swaps_services && server().process == 0 && has_begun && !machine_.is_zoo_cfg_gone &&
         !migration::is_migrated(machine_.data);
}

migration::migration_plan way_in_run::make_plan() const try {
  return migration::plan_migration(input());
} catch (const std::exception& e) {
  if (continues_swap()) fail_during_outage(e);
  throw;
}

void way_in_run::confirm_stopped() const {
  if (const auto pid = migration::find_server_process(files_.data_dir() / "version-2"); !pid.empty())
    throw migration::still_running("process " + pid + " is a ZooKeeper server with this dataDir");
  if (watched_) watched_->confirm({});
}

/// Unless `is_final`, this only shows that ZooKeeper's files can be imported.
void way_in_run::read_data(bool is_final) {
  if (is_final && files_.survey_zookeeper().fence) {
    files_.lift_fences();
    std::cout << "An earlier run was interrupted, so this one begins again.\n";
  }
  const auto files = files_.files_to_import(request_.accepts_gaps);
  if (is_final) confirm_stopped();
  if (is_final && !files.without_log) watched_.emplace(std::vector{files});
  data_ = {};  // Two copies of a large tree may not fit into memory.
  data_ = read_own_files(files, plan_.config, is_final || request_.is_dry_run);
}

/// Returns the warnings of the plan and of the checks.
std::vector<std::string> way_in_run::try_plan() try {
  auto warnings = plan_.warnings;
  if (plan_.kind == plan_kind::nothing || plan_.kind == plan_kind::move_log) return warnings;
  const bool imports = plan_.kind == plan_kind::import_data;
  if (imports && !request_.is_dry_run && !request_.swaps_services) {
    confirm_stopped();
    // Troupe's service would otherwise take the free port during the checks.
    if (consent_.yes) stop_units();
  }
  for (auto& warning : migration::judge_start(plan_, migration::try_start(plan_, input())))
    warnings.push_back(std::move(warning));
  if (!imports) return warnings;
  if (!machine_.data.was_interrupted) persistence::require_replaceable(machine_.data.node_dir);
  read_data(!request_.is_dry_run && !(request_.swaps_services && server().process != 0));
  std::uint64_t bytes = 0;
  for (const auto& row : data_.checkpoint.entries) bytes += row.value.size();
  migration::require_space(input(), plan_.config, plan_.placement.data_dir, bytes, warnings);
  return warnings;
} catch (const std::exception& e) {
  if (continues_swap()) fail_during_outage(e);
  throw;
}

void way_in_run::stop_units() {
  if (std::exchange(has_stopped_units_, true)) return;
  for (const auto& command : plan_.stop_commands) migration::run_systemctl(command);
}

void way_in_run::apply() {
  const bool imports = plan_.kind == plan_kind::import_data;
  const auto& placed = plan_.placement;
  if (plan_.service)
    migration::install_service(*plan_.service, placed, machine_.service->user, std::cout);
  else if (placed.changes_anything())
    migration::move_node_files(placed, imports ? files_.data_dir() : placed.present_dir, false, std::cout);
  if (plan_.service && !imports) std::cout << "The service now uses " << service_paths::node_conf << ".\n";
  if (imports) {
    files_.use_node_dir(placed.data_dir);
    // While the progress bar exists, a signal makes the import remove its partial results.
    const auto kept = with_progress("writing", [&](progress_bar& bar) {
      const auto write = [&](const persistence::founding& how) { write_imported_files(how, data_.checkpoint, bar); };
      return files_.take_over(data_, write, [&] { confirm_stopped(); });
    });
    migration::remove_record_in(files_.data_dir());
    std::cout << "This machine is migrated. ZooKeeper's files are kept in " << kept.string() << "." << std::endl;
  }
  if (plan_.starts_node) migration::run_systemctl({"enable", "--now", "troupe.service"});
}

void way_in_run::swap_services() try {
  record_server(machine_, true);
  std::cout << "Stopping " << server().unit.name << "." << std::endl;
  stop_units();
  migration::await_server_exit(server());
  if (server().process != 0) read_data(true);
  apply();
} catch (const std::exception& e) {
  fail_during_outage(e);
}

void way_in_run::fail_during_outage(const std::exception& e) const {
  const auto now = files_.survey_zookeeper();
  throw std::runtime_error(e.what() + ("\n" + migration::recovery_text(input(), now.fence || now.was_interrupted)));
}

void way_in_run::print_next_steps() const {
  if (plan_.kind == plan_kind::move_log) return;
  if (plan_.service && machine_.node_runs)
    std::cout << "Next, on one machine at a time: systemctl restart troupe\n";
  else if (plan_.starts_node)
    std::cout << "The node runs as troupe.service.\n";
  else
    std::cout << (machine_.service ? "Next: systemctl enable --now troupe\n"
                                   : "Next: start the node with the same options.\n");
  const bool may_lack_quorum = plan_.kind == plan_kind::import_data || plan_.kind == plan_kind::nothing;
  if (may_lack_quorum && load_zoo_cfg_ensemble(server().zoo_cfg).loaded.config.members.size() > 1)
    std::cout << "The nodes serve once a majority of the voters has migrated. `troupe status` lists the missing "
                 "machines.\n";
}

void way_in_run::migrate() {
  complain(joined(try_plan(), "\n"));
  std::cout << migration::plan_text(plan_) << std::flush;
  if (!plan_.obstacles.empty()) throw usage_error(joined(plan_.obstacles, "\n"));
  const bool imports = plan_.kind == plan_kind::import_data;
  if (plan_.kind == plan_kind::nothing && request_.is_dry_run) return;
  if (plan_.kind != plan_kind::nothing && !consent_.ask(migration::question_for(plan_.kind))) {
    if (imports && plan_.service) std::cout << migration::migration_line_text(input()) << "\n";
    return;
  }
  if (imports && request_.swaps_services) {
    swap_services();
  } else {
    stop_units();
    apply();
  }
  print_next_steps();
}

void cancel_migration(const migration::machine_facts& machine, migration_consent consent,
                      migration::migrating_machine& files) {
  if (!consent.is_dry_run) files.lock();
  const auto found = files.survey_zookeeper();
  if (!found.fence && !found.was_interrupted) {
    std::cout << "This machine is not migrated, so nothing was changed.\n";
    return;
  }
  try {
    migration::require_cancellable(files.survey());
  } catch (const migration::refused& e) {
    throw usage_error(e.what() + std::string("\nThis node is stopped, and the quorum may need it. Start it again") +
                      (machine.service ? ": systemctl enable --now troupe" : ""));
  }
  std::cout
      << "This node has taken part in no election. The plan: set its data aside, and put ZooKeeper's files back.\n";
  if (!consent.ask("Cancel the migration of this machine?")) return;
  files.cancel();
  std::cout << "ZooKeeper can start on this machine again. It serves only with a majority of its voters, so cancel on "
               "the other migrated machines too.\n";
  if (machine.service)
    std::cout << "Next: " << migration::start_zookeeper_line(migration::as_to_be_enabled(machine.zookeeper.unit))
              << "\n";
}

/// For a node that `troupe import` has filled, beside which ZooKeeper could still start and serve its outdated files.
void fence_zookeeper(const migration::plan_input& in, migration_consent consent, migration::migrating_machine& files) {
  files.require_fenceable();
  if (!consent.is_dry_run) files.lock();
  const auto now = files.survey();
  if (migration::is_migrated(now)) {
    std::cout << "This machine is migrated already, so nothing was changed.\n";
    return;
  }
  migration::require_newer_node(now);
  const auto& request = in.request;
  auto config = migration::translate_for_migration(in.files, request.zoo_cfg, request.settings, request.definitions)
                    .loaded.config;
  config.data_dir = files.node_dir();
  config.zookeeper_dirs = in.machine.zookeeper.directories;
  actors::refuse_stale_import(config);
  if (in.machine.zookeeper.process != 0) throw usage_error("ZooKeeper still runs on this machine: stop it first");
  if (!consent.ask("Keep ZooKeeper from starting on this machine?")) return;
  // The node's epochs differ from these, so --cancel refuses to bring the outdated files back.
  const auto kept = files.place_fences(now.node_zxid, {});
  std::cout << "ZooKeeper cannot start on this machine now. Its files are kept in " << kept.string() << ".\n";
}

int migrate_in(const way_in_options& o) try {
  const auto request = with_data_dir(o.request);
  const migration_consent consent{request.is_dry_run, o.yes};
  auto machine = migration::read_machine(request, flags_of_service(), !o.leaves_service);
  migration::migrating_machine files(machine.zookeeper.directories,
                                     request.data_dir.empty() ? machine.present_dir : request.data_dir, std::cout);
  if (o.cancels)
    cancel_migration(machine, consent, files);
  else if (o.keeps_node_data)
    fence_zookeeper({request, machine, migration::local_lookups(machine)}, consent, files);
  else
    way_in_run(request, consent, std::move(machine), files).migrate();
  return 0;
} catch (const migration::refused& e) {
  throw usage_error(e.what());
} catch (const migration::still_running& e) {
  throw usage_error(std::string("ZooKeeper still runs: ") + e.what() +
                    ". Add --swap-services, or stop it on this machine first");
}

}  // namespace

run_command add_migrate_in(CLI::App& migrate) {
  auto o = std::make_shared<way_in_options>();
  auto& request = o->request;
  auto* command = migrate.add_subcommand("in",
                                         "Replaces this machine's ZooKeeper server: imports its files, keeps it from\n"
                                         "starting, and sets up the packaged service. Run it on each machine in turn.");
  command->add_option("--zoo-cfg", request.zoo_cfg, "ZooKeeper's configuration")->type_name("FILE")->required();
  auto* swaps = command->add_flag("--swap-services", request.swaps_services,
                                  "checks the running server, stops its unit, and starts the node after the import.\n"
                                  "Without it, you stop ZooKeeper first, and start the node afterwards.");
  command->add_option("--set", request.settings, "a key of the node, such as data-dir=DIR; repeatable")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  command
      ->add_option("-D,--property", request.definitions,
                   "a system property; repeatable. It overrides those of the running server or of the dry run")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  command->add_flag("--no-other-properties", request.has_all_properties,
                    "for a stopped server without a dry run: it had no system properties but those of -D");
  command->add_option("--log-dir", request.log_dir, "a new folder for the transaction log, on a disk of its own")
      ->type_name("DIR");
  command->add_flag("--no-service", o->leaves_service, "leaves the packaged service alone; you start the node yourself")
      ->excludes(swaps);
  command->add_flag("--accept-gaps", request.accepts_gaps, "imports although transactions may be missing");
  command->add_flag("--allow-downtime", request.allows_downtime,
                    "goes on although another server is down, and this step leaves no quorum");
  command->add_flag("--cancel", o->cancels, "lets ZooKeeper start again, unless this node may have served")
      ->excludes(swaps);
  command
      ->add_flag("--keep-node-data", o->keeps_node_data,
                 "after `troupe import`: imports nothing, and only keeps ZooKeeper from starting")
      ->needs("--no-service")
      ->excludes("--cancel");
  command->add_flag("--dry-run", request.is_dry_run,
                    "makes the checks, prints the plan, and changes nothing.\nIt records ZooKeeper's flags in "
                    "/var/cache/troupe, or without the service in dataDir.");
  command->add_flag("--yes", o->yes, "does not ask for confirmation");
  return [o] { return migrate_in(*o); };
}

}  // namespace troupe::tools
