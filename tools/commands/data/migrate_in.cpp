#include "tools/commands/data/migrate_in.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <iostream>
#include <memory>

#include "actors/config/configuration_reader.hpp"
#include "actors/config/preflight.hpp"
#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/wording.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/store/disk_space.hpp"
#include "tools/commands/data/import_writing.hpp"
#include "tools/commands/data/migrating_machine.hpp"
#include "tools/commands/data/migration_consent.hpp"
#include "tools/commands/data/packaged_service.hpp"
#include "tools/migration/stopped_servers.hpp"

namespace troupe::tools {

namespace {

struct way_in_options {
  node_source source;
  migration_consent consent;
  bool cancels = false;
  bool leaves_service = false;
  bool accepts_gaps = false;

  bool names_data_dir() const {
    return std::ranges::any_of(source.settings, [](const auto& one) { return key_of_setting(one) == "data-dir"; });
  }
};

zoo_cfg_result load_zookeeper_configuration(const way_in_options& o) {
  auto settings = o.source.settings;
  // A standalone node refuses its usual directory before the import.
  if (!o.names_data_dir()) settings.emplace_back("data-dir=unused");
  node_actor_config caf;
  auto result = load_zoo_cfg(o.source.zoo_cfg, caf, settings, o.source.definitions);
  if (!result.loaded.errors.empty()) throw usage_error(joined(result.loaded.errors, "\n"));
  return result;
}

std::filesystem::path node_directory_of(const way_in_options& o, const zoo_cfg_result& zookeeper, bool has_service) {
  if (o.names_data_dir()) return zookeeper.loaded.config.data_dir;
  auto beside = zookeeper.directories.front() / "troupe";
  if (std::filesystem::is_symlink(beside)) return beside.parent_path() / std::filesystem::read_symlink(beside);
  if (!has_service || persistence::read_directory(beside).has_files_of_a_node()) return beside;
  return packaged_service::default_data_dir;
}

std::filesystem::path nearest_existing(std::filesystem::path path) {
  while (!std::filesystem::exists(path)) path = path.parent_path();
  return path;
}

bool share_file_system(const std::filesystem::path& one, const std::filesystem::path& other) {
  struct stat first {};
  struct stat second {};
  return ::stat(nearest_existing(one).c_str(), &first) == 0 && ::stat(nearest_existing(other).c_str(), &second) == 0 &&
         first.st_dev == second.st_dev;
}

class way_in_run {
 public:
  explicit way_in_run(const way_in_options& options)
      : o_(options),
        zookeeper_(load_zookeeper_configuration(options)),
        service_(options.leaves_service ? std::nullopt : packaged_service::find()),
        machine_(zookeeper_.directories, node_directory_of(options, zookeeper_, service_.has_value())) {}

  void migrate();
  void cancel();

 private:
  const node_config& config() const { return zookeeper_.loaded.config; }
  void require_startable_node();
  zookeeper::server_files files_to_import() const;
  own_import read_own_files(const zookeeper::server_files&) const;
  void require_space(const own_import&) const;
  void print_plan() const;
  void print_next_steps() const;
  void install_service() const;
  void revisit();

  const way_in_options& o_;
  zoo_cfg_result zookeeper_;
  std::optional<packaged_service> service_;
  migrating_machine machine_;
};

void way_in_run::require_startable_node() {
  for (const auto& remark : zookeeper_.remarks) complain(remark);
  if (service_) service_->prepare(o_.source, zookeeper_, machine_.node_dir());
  const auto obstacles = service_ ? service_->obstacles() : unusable_files(config());
  if (obstacles.empty()) return;
  throw usage_error(std::string(service_ ? "the service, whose user is troupe," : "the node") + " could not start:\n" +
                    joined(obstacles, "\n"));
}

zookeeper::server_files way_in_run::files_to_import() const {
  // A dry run may find the fence of an interrupted run.
  const auto folder_in = [](const std::filesystem::path& directory) {
    const auto fence = zookeeper::read_fence(directory);
    return fence ? fence->kept : directory / "version-2";
  };
  const auto folder = folder_in(machine_.data_dir());
  const auto log = folder_in(machine_.log_dir());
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
    read = while_showing("reading " + machine_.data_dir().string(), [&] { return zookeeper::read_server(files); });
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
  const auto directory = nearest_existing(machine_.node_dir());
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
  const auto& node_dir = machine_.node_dir();
  std::cout << "The plan:\n"
            << "  - Import these files into " << node_dir.string() << ".\n"
            << "  - Rename " << (machine_.data_dir() / "version-2").string()
            << ", and put a file in its place, so that ZooKeeper cannot start here.\n";
  if (service_)
    std::cout << "  - Set up the service: copy zoo.cfg to " << packaged_service::zoo_cfg << ", and name it in "
              << packaged_service::options_file << ".\n";
  std::cout << "Before you migrate:\n"
            << "  - Replace any job that copies the data with tar or rsync by the key `backup`. Such a copy of a "
               "running node may not start.\n";
  if (!share_file_system(node_dir, machine_.data_dir()))
    std::cout << "  - The data moves to another file system than dataDir's. To choose one, add --set=data-dir=DIR.\n";
  if (machine_.log_dir() == machine_.data_dir() || std::filesystem::is_symlink(node_dir / "log")) return;
  const auto log = status::shell_word((machine_.log_dir() / "troupe-log").string());
  std::cout << "  - The transaction log goes to " << (node_dir / "log").string()
            << ". To keep it on the disk of dataLogDir, first run" << (service_ ? "" : " as the node's user") << ":\n"
            << "      install -d -m 700 " << (service_ ? "-o troupe -g troupe " : "") << log << " "
            << status::shell_word(node_dir.string()) << " && ln -s " << log << " "
            << status::shell_word((node_dir / "log").string()) << "\n";
}

void way_in_run::print_next_steps() const {
  std::cout << (service_ ? "Next: systemctl enable --now troupe\n" : "Next: start the node with the same options.\n");
  if (config().members.size() > 1)
    std::cout << "The nodes serve once a majority of the voters has migrated. `troupe status` lists the missing "
                 "machines.\n";
}

/// Through the link, commands that are given ZooKeeper's zoo.cfg find the node's data.
void way_in_run::install_service() const {
  service_->install();
  const auto link = machine_.data_dir() / "troupe";
  if (link == machine_.node_dir()) return;
  if (std::filesystem::is_symlink(link) || !std::filesystem::exists(link) || std::filesystem::is_empty(link)) {
    std::filesystem::remove(link);
    std::filesystem::create_directory_symlink(machine_.node_dir(), link);
  }
}

/// Purging the package resets the service, which would then serve an empty tree at ZooKeeper's port.
void way_in_run::revisit() {
  if (service_ && packaged_service::would_start_empty(machine_.node_dir())) {
    std::cout << "This machine is migrated already, but the service is not set up for it.\n";
    require_startable_node();
    if (!o_.consent.ask("Set up the service now?")) return;
    install_service();
    std::cout << "The service now uses " << packaged_service::zoo_cfg << ".\n";
  } else {
    std::cout << "This machine is migrated already, so nothing was changed.\n";
  }
  if (!persistence::read_directory(machine_.node_dir()).has_files_of_a_node())
    complain(machine_.node_dir().string() + " has no data: the node copies it from its peers, or needs a restore");
  print_next_steps();
}

void way_in_run::migrate() {
  machine_.require_fenceable();
  if (!o_.consent.is_dry_run) machine_.lock();
  if (migration::is_migrated(machine_.survey_zookeeper())) return revisit();
  const auto now = machine_.survey();
  migration::require_importable(now);
  if (!now.was_interrupted) persistence::require_replaceable(machine_.node_dir());
  require_startable_node();
  if (now.fence && !o_.consent.is_dry_run) {
    machine_.lift_fences();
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
  if (!o_.consent.ask("Migrate this machine now?")) return;

  if (service_) install_service();
  const auto kept = machine_.take_over(data, confirm_stopped);
  std::cout << "This machine is migrated. ZooKeeper's files are kept in " << kept.string() << ".\n";
  print_next_steps();
}

void way_in_run::cancel() {
  if (!o_.consent.is_dry_run) machine_.lock();
  const auto found = machine_.survey_zookeeper();
  if (!found.fence && !found.was_interrupted) {
    std::cout << "This machine is not migrated, so nothing was changed.\n";
    return;
  }
  try {
    migration::require_cancellable(machine_.survey());
  } catch (const migration::refused& e) {
    throw usage_error(e.what() + std::string("\nThis node is stopped, and the quorum may need it. Start it again") +
                      (service_ ? ": systemctl enable --now troupe" : ""));
  }
  std::cout
      << "This node has taken part in no election. The plan: set its data aside, and put ZooKeeper's files back.\n";
  if (!o_.consent.ask("Cancel the migration of this machine?")) return;
  machine_.cancel();
  std::cout << "ZooKeeper can start on this machine again. It serves only with a majority of its voters, so cancel on "
               "the other migrated machines too.\n";
  if (service_) std::cout << "Next: systemctl unmask zookeeper && systemctl enable --now zookeeper\n";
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
                   "a system property of ZooKeeper; repeatable. Those in SERVER_JVMFLAGS and JVMFLAGS are read too")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  command->add_flag("--no-service", o->leaves_service,
                    "leaves the packaged service alone; you start the node yourself");
  command->add_flag("--accept-gaps", o->accepts_gaps, "imports although transactions may be missing");
  command->add_flag("--cancel", o->cancels, "lets ZooKeeper start again, unless this node may have served");
  command->add_flag("--dry-run", o->consent.is_dry_run, "makes the checks, prints the plan, and changes nothing");
  command->add_flag("--yes", o->consent.yes, "does not ask for confirmation");
  return [o] { return migrate_in(*o); };
}

}  // namespace troupe::tools
