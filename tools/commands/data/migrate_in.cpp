#include "tools/commands/data/migrate_in.hpp"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <memory>

#include "actors/config/copied_zoo_cfg.hpp"
#include "actors/config/service_paths.hpp"
#include "actors/node/check/own_certificate.hpp"
#include "actors/node/check/own_files.hpp"
#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/wording.hpp"
#include "persistence/directory/pause.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/store/disk_space.hpp"
#include "tools/commands/data/import_writing.hpp"
#include "tools/commands/data/migrating_machine.hpp"
#include "tools/commands/data/migration_consent.hpp"
#include "tools/commands/data/service_setup.hpp"
#include "tools/commands/data/way_in_text.hpp"
#include "tools/commands/data/zookeeper_unit_text.hpp"
#include "tools/migration/stopped_servers.hpp"

namespace troupe::tools {

namespace {

struct way_in_options : setup_request {
  migration_consent consent;
  bool cancels = false;
  bool leaves_service = false;
  bool accepts_gaps = false;
};

/// On a migrated machine the file may be gone, or it may be the copy that release 0.8 has made.
zookeeper_server find_zookeeper(const std::filesystem::path& given, bool has_service) {
  const auto file = std::filesystem::absolute(given).lexically_normal();
  if (has_service && file == service_paths::copied_zoo_cfg)
    if (const auto copy = read_copied_zoo_cfg(file); copy && !copy->directories.empty())
      return {copy->original, copy->directories};
  if (const auto record = migration_record::read(); has_service && record && !std::filesystem::exists(file))
    if (file == record->zoo_cfg || file == service_paths::copied_zoo_cfg) return {record->zoo_cfg, record->directories};
  const auto found = load_zoo_cfg_ensemble(given);
  // Options may cure the other errors.
  if (found.directories.empty()) throw usage_error(joined(found.loaded.errors, "\n"));
  return {file, found.directories};
}

std::filesystem::path nearest_existing(std::filesystem::path path) {
  while (!std::filesystem::exists(path)) path = path.parent_path();
  return path;
}

/// The commands follow the first line. They go to stdout, where no prefix keeps them from being pasted.
void warn_about_dependents(const std::string& text) {
  const auto end_of_warning = text.find('\n');
  complain(text.substr(0, end_of_warning));
  std::cout << text.substr(end_of_warning + 1) << std::endl;
  complain("then start those units again, because systemd may have stopped them together with ZooKeeper");
}

class way_in_run {
 public:
  explicit way_in_run(const way_in_options& options);

  void migrate();
  void cancel();

 private:
  const node_config& config() const { return service_ ? service_->config() : own_config_; }
  const node_placement& placement() const { return service_ ? service_->placement() : *own_placement_; }
  std::filesystem::path find_node_dir() const;
  void plan_own_placement();
  void plan_node();
  zookeeper::server_files files_to_import() const;
  own_import read_own_files(const zookeeper::server_files&) const;
  void require_space(const own_import&) const;
  void print_plan() const;
  void print_next_steps() const;
  void change_service(const char* question, bool needs_stopped_node);
  void report_migrated();
  void revisit();

  const way_in_options& o_;
  zookeeper_server server_;
  std::optional<service_setup> service_;
  std::optional<migrating_machine> machine_;
  // For a node that the operator starts.
  node_config own_config_;
  std::optional<node_placement> own_placement_;
};

way_in_run::way_in_run(const way_in_options& options) : o_(options) {
  auto service = options.leaves_service ? std::nullopt : packaged_service::find();
  server_ = find_zookeeper(options.source.zoo_cfg, service.has_value());
  server_.inspect();
  if (service) service_.emplace(std::move(*service), options, server_);
  machine_.emplace(server_.directories, find_node_dir());
}

std::filesystem::path way_in_run::find_node_dir() const {
  if (auto named = o_.data_dir(); !named.empty()) return named;
  if (service_) return service_->present_dir();
  auto beside = server_.directories.front() / "troupe";
  if (std::filesystem::is_symlink(beside)) return without_links(beside);
  if (!std::filesystem::is_regular_file(beside)) return beside;
  if (const auto source = with_migrated_configuration(o_.source); source.zoo_cfg.empty())
    return config_of(source).data_dir;
  throw usage_error(beside.string() +
                    ": says that Troupe's service has replaced this server, but its configuration cannot be read. Run "
                    "this command as root. If the package is purged, delete that file");
}

void way_in_run::plan_own_placement() {
  // The node usually runs as ZooKeeper's user, so the owner of a folder says nothing.
  own_placement_.emplace(zookeeper_folders(server_.zoo_cfg, server_.directories, std::nullopt), machine_->node_dir(),
                         false);
  if (!o_.log_dir.empty()) own_placement_->choose_log_dir(o_.log_dir);
}

void way_in_run::plan_node() {
  if (service_) {
    if (persistence::is_used_by_node(service_paths::home))
      throw usage_error("the service runs already, with other data: stop it first");
    service_->plan_from_zookeeper(machine_->node_dir());
  } else {
    auto zookeeper = load_for_migration(o_.source.zoo_cfg, o_.source.settings, o_.source.definitions);
    for (const auto& remark : zookeeper.remarks) complain(remark);
    own_config_ = std::move(zookeeper.loaded.config);
    plan_own_placement();
    if (const auto obstacles = actors::unusable_files(config()); !obstacles.empty())
      throw usage_error("the node could not start:\n" + joined(obstacles, "\n"));
  }
  if (const auto mismatch = actors::peer_certificate_mismatch(config()); !mismatch.empty())
    throw usage_error(
        "the other nodes would refuse this one: " + mismatch +
        ". Unlike ZooKeeper, a node does not look up the name of an address. On all machines, write the "
        "certificates' names into the server lines of zoo.cfg; ZooKeeper needs no restart for this "
        "migration. Or add --set=peer-tls-verify-names=false, which admits every certificate of the CA as a peer");
}

zookeeper::server_files way_in_run::files_to_import() const {
  // A dry run may find the fence of an interrupted run.
  const auto folder_in = [](const std::filesystem::path& directory) {
    const auto fence = zookeeper::read_fence(directory);
    return fence ? fence->kept : directory / "version-2";
  };
  const auto folder = folder_in(machine_->data_dir());
  const auto log = folder_in(machine_->log_dir());
  for (const auto& needed : {folder, log})
    if (!std::filesystem::is_directory(needed))
      throw usage_error(needed.string() +
                        ": does not exist, so ZooKeeper has not run with this zoo.cfg, or its disk is not mounted");
  const auto is_log = [](const std::filesystem::directory_entry& file) {
    return zookeeper::number_of(file.path().filename().string(), "log.").has_value();
  };
  // A server has no transaction log until the first write after an export, or after its first copy of the leader's data.
  const bool has_log =
      std::any_of(std::filesystem::directory_iterator(log), std::filesystem::directory_iterator(), is_log);
  return {folder, log, !has_log, o_.accepts_gaps};
}

own_import way_in_run::read_own_files(const zookeeper::server_files& files) const {
  own_import data;
  data.has_other_voters = !config().membership().quorum({config().id});
  zookeeper::server_state read;
  if (!files.without_log || zookeeper::holds_zookeeper(files.data))
    read = while_showing("reading " + machine_->data_dir().string(), [&] { return zookeeper::read_server(files); });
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
  if (files.without_log)
    read.warnings.push_back(files.log.string() + ": has no transaction log, so only the snapshot is read");
  auto converted = with_progress(
      "converting", [&](const persistence::progress& told) { return zookeeper::to_checkpoint(read.tree, told); });
  print_import_source(read, converted);
  data.epochs = migration::inherit_epochs(stored, read.tree.zxid);
  data.checkpoint = std::move(converted.checkpoint);
  return data;
}

void way_in_run::require_space(const own_import& data) const {
  std::uint64_t checkpoint_bytes = 0;
  for (const auto& row : data.checkpoint.entries) checkpoint_bytes += row.value.size();
  const auto directory = nearest_existing(placement().data_dir());
  const auto free_bytes = persistence::measure_volume(directory).free_bytes;
  auto after_import = health::volumes::single(free_bytes - std::min(free_bytes, checkpoint_bytes));
  after_import.checkpoint_file_bytes = checkpoint_bytes;
  const auto allowed = health::disk_budget(config().min_free_bytes).decide({.on = after_import});
  if (allowed.level == health::state::ok) return;
  const auto text = directory.string() + ": has " + status::size_text(free_bytes) + " free, but the node needs " +
                    status::size_text(allowed.shortage.volume_bytes) +
                    "; free some space, or choose another disk with --set=data-dir=DIR";
  // The leader's checkpoint may arrive beside the imported one.
  const bool lacks_room_for_copy = allowed.shortage.cause == health::disk_shortage::kind::no_room_for_copy;
  if (allowed.level == health::state::critical || lacks_room_for_copy) throw usage_error(text);
  complain(text);
}

void way_in_run::print_plan() const {
  std::cout << "The plan:\n"
            << "  - Import these files into " << placement().data_dir().string() << ".\n"
            << "  - Rename " << (machine_->data_dir() / "version-2").string()
            << ", and put a file in its place, so that ZooKeeper cannot start here.\n";
  if (service_)
    service_->print_plan();
  else
    placement().print_moves();
  std::cout << "Before you migrate:\n"
            << "  - Replace any job that copies the data with tar or rsync by the key `backup`. Such a copy of a "
               "running node may not start.\n";
  if (service_)
    service_->print_losses();
  else
    print_advice_for_own_start(server_, o_.source, config());
  print_unmatched_ports(server_, config());
  // The advice names an option. A container's entry point gets no advice, because its user cannot add options.
  if (service_ || o_.consent.is_dry_run) placement().print_disk_advice(machine_->data_dir(), machine_->log_dir());
}

void way_in_run::print_next_steps() const {
  std::cout << (service_ ? "Next: systemctl enable --now troupe\n" : "Next: start the node with the same options.\n");
  if (load_zoo_cfg_ensemble(server_.zoo_cfg).loaded.config.members.size() > 1)
    std::cout << "The nodes serve once a majority of the voters has migrated. `troupe status` lists the missing "
                 "machines.\n";
}

void way_in_run::change_service(const char* question, bool needs_stopped_node) {
  std::cout << "The plan:\n";
  service_->print_plan();
  service_->print_losses();
  if (placement().changes_anything()) placement().print_disk_advice(machine_->data_dir(), machine_->log_dir());
  const bool is_running = persistence::is_used_by_node(service_->present_dir());
  if (is_running && needs_stopped_node && !o_.consent.is_dry_run)
    throw usage_error(
        "nothing was changed, because the node runs. Stop it first, on one machine at a time: systemctl stop troupe");
  if (!o_.consent.ask(question)) return;
  service_->install();
  std::cout << "The service now uses " << service_paths::node_conf << ".\n"
            << (is_running ? "Next, on one machine at a time: systemctl restart troupe\n"
                           : "Next: systemctl enable --now troupe\n");
}

void way_in_run::report_migrated() {
  std::cout << "This machine is migrated already, so nothing was changed.\n";
  if (!persistence::read_directory(machine_->node_dir()).has_files_of_a_node())
    complain(machine_->node_dir().string() + " has no data: the node copies it from its peers, or needs a restore");
  if (service_ && service_->uses_copied_zoo_cfg())
    complain("release 0.8 has set up its service; `troupe status` names what is unsafe about that, and the remedy");
  if (!service_ && !(o_.source.definitions.empty() && o_.source.settings.empty()))
    complain("without the service, --set and -D take effect only if you give them to `troupe node`");
  print_next_steps();
}

void way_in_run::revisit() {
  if (!service_) {
    plan_own_placement();
    if (!placement().changes_anything()) return report_migrated();
    std::cout << "This machine is migrated already. The plan:\n";
    placement().print_moves();
    if (o_.consent.ask("Move the transaction log now?")) own_placement_->apply(machine_->node_dir());
  } else if (service_->uses_copied_zoo_cfg()) {
    if (!service_->has_new_options() && o_.source.zoo_cfg != service_paths::copied_zoo_cfg) return report_migrated();
    service_->plan_from_copied_zoo_cfg();
    change_service("Convert the service now?", true);
  } else if (service_->would_start_empty()) {
    // Purging the package resets the service, which would then serve an empty tree at ZooKeeper's port.
    std::cout << "This machine is migrated already, but the service is not set up for it.\n";
    plan_node();
    change_service("Set up the service now?", true);
    if (!persistence::read_directory(machine_->node_dir()).has_files_of_a_node())
      complain(machine_->node_dir().string() + " has no data: the node copies it from its peers, or needs a restore");
  } else if (service_->has_new_options()) {
    std::cout << "This machine is already migrated. These options change its setup.\n";
    service_->plan_amendment();
    change_service("Apply them now?", placement().changes_anything());
  } else {
    report_migrated();
  }
}

void way_in_run::migrate() {
  // The file that was named is the service's own, or has gone with ZooKeeper's package.
  if (std::error_code missing; service_ && !std::filesystem::equivalent(o_.source.zoo_cfg, server_.zoo_cfg, missing))
    return revisit();
  machine_->require_fenceable();
  if (!o_.consent.is_dry_run) machine_->lock();
  if (migration::is_migrated(machine_->survey_zookeeper())) return revisit();
  if (service_ && server_.is_running) server_.remember();
  const auto now = machine_->survey();
  migration::require_importable(now);
  if (!now.was_interrupted) persistence::require_replaceable(machine_->node_dir());
  plan_node();
  if (now.fence && !o_.consent.is_dry_run) {
    machine_->lift_fences();
    std::cout << "An earlier run was interrupted, so this one begins again.\n";
  }

  const auto files = files_to_import();
  std::optional<migration::stopped_servers> stopped;
  const auto confirm_stopped = [&] {
    if (const auto pid = migration::find_server_process(files.data); !pid.empty())
      throw migration::still_running("process " + pid + " is a ZooKeeper server with this dataDir");
    if (stopped) stopped->confirm({});
  };
  if (!o_.consent.is_dry_run) confirm_stopped();
  if (!o_.consent.is_dry_run && !files.without_log) stopped.emplace(std::vector{files});
  const auto data = read_own_files(files);
  require_space(data);
  print_plan();
  // After the dry run ZooKeeper is stopped, and a refusal would only prolong the outage.
  const auto dependents = dependent_units_text(server_.unit);
  if (service_ && o_.consent.is_dry_run && !dependents.empty()) throw usage_error(dependents);
  if (!dependents.empty()) warn_about_dependents(dependents);
  if (!o_.consent.ask("Migrate this machine now?")) {
    if (service_) print_migration_line(server_, o_);
    return;
  }

  if (service_)
    service_->install();
  else if (placement().changes_anything())
    own_placement_->apply(machine_->data_dir());
  machine_->use_node_dir(placement().data_dir());
  const auto kept = machine_->take_over(data, confirm_stopped);
  std::cout << "This machine is migrated. ZooKeeper's files are kept in " << kept.string() << ".\n";
  print_next_steps();
}

void way_in_run::cancel() {
  if (!o_.consent.is_dry_run) machine_->lock();
  const auto found = machine_->survey_zookeeper();
  if (!found.fence && !found.was_interrupted) {
    std::cout << "This machine is not migrated, so nothing was changed.\n";
    return;
  }
  try {
    migration::require_cancellable(machine_->survey());
  } catch (const migration::refused& e) {
    throw usage_error(e.what() + std::string("\nThis node is stopped, and the quorum may need it. Start it again") +
                      (service_ ? ": systemctl enable --now troupe" : ""));
  }
  std::cout
      << "This node has taken part in no election. The plan: set its data aside, and put ZooKeeper's files back.\n";
  if (!o_.consent.ask("Cancel the migration of this machine?")) return;
  machine_->cancel();
  // This file says that the service has replaced the server, and leads commands to its node.conf.
  if (const auto marker = machine_->data_dir() / "troupe"; std::filesystem::is_regular_file(marker))
    std::filesystem::remove(marker);
  std::cout << "ZooKeeper can start on this machine again. It serves only with a majority of its voters, so cancel on "
               "the other migrated machines too.\n";
  if (service_) std::cout << "Next: " << start_zookeeper_line(server_.unit) << "\n";
}

int migrate_in(const way_in_options& o) try {
  way_in_run run(o);
  if (o.cancels)
    run.cancel();
  else
    run.migrate();
  return 0;
} catch (const migration::refused& e) {
  throw usage_error(e.what());
} catch (const migration::still_running& e) {
  throw usage_error(std::string("ZooKeeper still runs: ") + e.what() +
                    ". Stop it on this machine first. Only --dry-run works beside it");
}

}  // namespace

run_command add_migrate_in(CLI::App& migrate) {
  auto o = std::make_shared<way_in_options>();
  auto* command =
      migrate.add_subcommand("in",
                             "Replaces this machine's stopped ZooKeeper server: imports its files, keeps it from\n"
                             "starting, and sets up the packaged service. Run it on each machine in turn.");
  command->add_option("--zoo-cfg", o->source.zoo_cfg, "ZooKeeper's configuration")->type_name("FILE")->required();
  command->add_option("--set", o->source.settings, "a key of the node, such as data-dir=DIR; repeatable")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  command
      ->add_option("-D,--property", o->source.definitions,
                   "a system property; repeatable. It overrides those of the running server or its unit")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  command->add_option("--log-dir", o->log_dir, "a new folder for the transaction log, on a disk of its own")
      ->type_name("DIR");
  command->add_flag("--no-service", o->leaves_service,
                    "leaves the packaged service alone; you start the node yourself");
  command->add_flag("--accept-gaps", o->accepts_gaps, "imports although transactions may be missing");
  command->add_flag("--cancel", o->cancels, "lets ZooKeeper start again, unless this node may have served");
  command->add_flag(
      "--dry-run", o->consent.is_dry_run,
      "makes the checks, prints the plan, and changes nothing.\nIt records ZooKeeper's flags in /var/cache/troupe.");
  command->add_flag("--yes", o->consent.yes, "does not ask for confirmation");
  return [o] { return migrate_in(*o); };
}

}  // namespace troupe::tools
