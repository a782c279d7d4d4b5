/// `troupe backup init|now|list|verify|prune|retire|pin|unpin`.

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <iostream>
#include <memory>

#include "base/base64.hpp"
#include "base/clock.hpp"
#include "cluster/status/codec.hpp"
#include "persistence/backup/operations/maintenance.hpp"
#include "persistence/backup/operations/manual_backup.hpp"
#include "persistence/backup/operations/manual_restore_test.hpp"
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/backup/worker/plan.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/pause.hpp"
#include "persistence/directory/start_progress.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/store/file_io.hpp"
#include "server/backup/backup_service.hpp"
#include "server/backup/snapshot_service.hpp"
#include "server/node/local_status.hpp"
#include "tools/commands/backup/backup_list.hpp"
#include "tools/commands/backup/command_environment.hpp"
#include "tools/commands/backup/process_id.hpp"
#include "tools/commands/backup/short_help.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/ensemble_nodes.hpp"
#include "tools/commands/common/json_output.hpp"
#include "tools/commands/common/progress_bar.hpp"
#include "tools/commands/node/process.hpp"

namespace troupe::tools {

using persistence::zxid_text;

namespace {

constexpr std::int64_t ms_per_day = std::int64_t{24} * 60 * 60 * 1000;

struct backup_options {
  backup_place place;
  ensemble_options ensemble;
  std::filesystem::path data;
  std::string name;
  std::size_t keep = 0;
  std::int64_t keep_days = -1;  ///< negative: as configured
  bool new_key = false;
  bool accepts_data_loss = false;
  bool dry_run = false;
  bool all = false;
  bool json = false;
};

/// A configuration may contain shell commands, so a file that a server has named counts only if this user or root controls it.
node_source reported_configuration(const status::deployment& node) {
  std::error_code failed;
  const auto file = std::filesystem::canonical(node.config_file, failed);
  bool is_trusted = !failed;
  for (auto part = file; is_trusted && part.has_relative_path(); part = part.parent_path()) {
    struct stat found{};
    is_trusted = ::lstat(part.c_str(), &found) == 0 && (found.st_uid == 0 || found.st_uid == ::geteuid()) &&
                 ((found.st_mode & S_IWOTH) == 0 || (S_ISDIR(found.st_mode) && (found.st_mode & S_ISVTX) != 0));
  }
  if (!is_trusted)
    throw usage_error(
        "the node's configuration file is unreadable, or another user can change it; give --config-file=FILE or "
        "--repository=WHERE");
  node_source source;
  (node.is_zoo_cfg ? source.zoo_cfg : source.config_file) = file;
  return source;
}

/// With only --server, the repository is that of the node which answers there.
void find_repository(backup_options& o, bool has_repository_option) {
  // An empty --repository, as from an unset variable in a script, must not lead to the backups of this machine's node.
  if (!o.place.is_named() && !has_repository_option && o.data.empty()) o.ensemble.default_to_local_node();
  complete(o.place, o.ensemble);
  if (o.place.is_named() || !o.ensemble.is_named()) return;
  const auto node = find_local_node(o.ensemble);
  o.place.source = reported_configuration(node);
  complete(o.place);
  o.place.node->data_dir = node.data_dir;
  command_environment env(o.place);
  const auto recorded = backup::recorded_backups(env, node.data_dir);
  if (recorded.repository_id != 0 && recorded.location != env.repository_location())
    throw usage_error("the node uses another repository than " + o.place.source.file().string() +
                      " names; give --repository=WHERE");
}

/// A dry run writes nothing, so it would not notice by itself that the real run cannot.
void require_writable_repository(const backup_options& o) {
  const auto& config = o.place.config;
  if (config.s3_as_of_ms != 0)
    throw std::runtime_error("the repository is read-only with --s3-as-of; leave that option out");
  if (!o.dry_run || config.to.empty() || config.in_s3()) return;
  // `backup init` would create a missing directory.
  for (auto path = std::filesystem::absolute(config.to); ::access(path.c_str(), W_OK) != 0; path = path.parent_path())
    if (const int error = errno; error != ENOENT) persistence::fail_file(config.to, "write", error);
}

/// A drill may run the cron jobs of the production ensemble. `backup now` is refused by the repository's admission rules.
void require_no_drill(const backup_place& place) {
  const auto data = place.configured_data();
  if (data.empty()) return;
  try {
    const auto found = persistence::read_directory(data);
    command_environment env(place);
    const bool is_guest = found.mark->is_lone_clone() && backup::recorded_backups(env, data).base_name.empty();
    if (!found.mark->drill && !is_guest) return;
  } catch (const std::runtime_error& e) {
    complain(std::string("cannot tell whether this node belongs to a restore drill: ") + e.what());
    return;
  }
  throw std::runtime_error(
      data.string() +
      " belongs to a restore drill or a clone, which must not change the backups; use the configuration of a "
      "production node, or --repository=WHERE");
}

bool has_other_voters(const std::filesystem::path& data) {
  const auto found = persistence::read_directory(data);
  const auto members = found.members.or_if_corrupt({}).value_or(zab::membership{});
  const auto self = found.owner.or_if_corrupt({}).value_or(persistence::directory_owner{}).node;
  return members.voters() > 1 || (members.members.size() > 1 && !members.votes(self));
}

/// Nothing if the node runs, but this process cannot read its status, as in another container.
std::optional<bool> node_serves(const std::filesystem::path& data) {
  constexpr std::int64_t max_age_ms = 3'000;  // A node that hangs leaves its last status behind.
  if (!persistence::is_used_by_node(data) || !persistence::read_start_progress(data).empty()) return false;
  const auto text = actors::read_local_status(read_pid(data / "lock"));
  if (!text) return std::nullopt;
  const auto view = status::decode_status(shared_bytes::copy_of(from_base64(*text).value_or(""))).view;
  const auto role = view.role_of(view.self);
  return system_clock_ms() - view.now_ms <= max_age_ms && role != status::node_role::unknown &&
         role != status::node_role::looking && role != status::node_role::read_only;
}

/// The same, but allows for an election, and for the delay of the node's status.
std::optional<bool> node_serves_soon(backup::environment& env, const std::filesystem::path& data) {
  constexpr std::int64_t timeout_ms = 5'000;
  constexpr std::int64_t poll_ms = 100;
  for (const auto due_ms = steady_clock_ms() + timeout_ms;; env.sleep_ms(poll_ms)) {
    const auto serves = node_serves(data);
    if (serves.value_or(false) || !persistence::is_used_by_node(data) || steady_clock_ms() >= due_ms) return serves;
  }
}

int take_now(backup_options& o) {
  auto data = o.data.empty() ? o.place.configured_data() : o.data;
  if (data.empty() && o.ensemble.is_named()) data = find_local_node(o.ensemble).data_dir;
  if (data.empty())
    throw usage_error("backup now: --data=DATA-DIR is missing; name the data directory of a running or stopped node");
  persistence::require_data(data);
  take_free_process_id(data);
  auto to = open_store(o.place);
  to.share_with_node(data);
  command_environment env(o.place, to);
  const auto is_current = has_other_voters(data) ? node_serves_soon(env, data) : std::optional(true);
  backup::manual_backup operation(env, {data, o.new_key});
  const auto& plan = operation.plan();
  auto last = plan.committed;
  if (o.dry_run) {
    std::cout << data.string() << " would be backed up as of " << zxid_text(last)
              << (plan.admitted.new_timeline && plan.admitted.series != 0 ? ", as a new timeline of the repository"
                                                                          : "")
              << "; nothing was changed\n";
  } else {
    const auto made = with_progress("backup", [&](const auto& told) { return operation.execute(told); });
    last = made.last;
    std::cout << base_backup_text(made, last) << "\n";
  }
  // An incomplete backup is better than none, so it is written in any case.
  const bool is_complete = last >= plan.logged;
  // A running node nearly always has transactions in flight. It keeps them, and the next backup has them.
  const bool is_cut_off = !is_current.value_or(true);
  const bool may_lose_writes = !is_current.value_or(false) || (!is_complete && !persistence::is_used_by_node(data));
  const auto remedy = std::string("; back up a node that serves") +
                      (!may_lose_writes || o.accepts_data_loss ? "" : ", or add --accept-data-loss");
  if (!is_complete)
    complain("the transactions after " + zxid_text(last) + " up to " + zxid_text(plan.logged) +
             " are left out, because this node does not know that they are committed" + (is_cut_off ? "" : remedy));
  if (is_cut_off)
    complain("this node does not serve, so the other members may have writes after " + zxid_text(last) + remedy);
  if (!is_current)
    complain(
        "cannot read the node's status from here. If the node does not serve, the other members may have writes "
        "after " +
        zxid_text(last) + "; run the command in the node's container and as the node's user" +
        (o.accepts_data_loss ? "" : ", or add --accept-data-loss"));
  if (const auto other = o.dry_run ? "" : backup::other_head_of(to.list(plan.admitted.series)); !other.empty())
    complain("another ensemble has the timeline " + other +
             " in the repository, so a restore needs --timeline; see `troupe backup list` and `troupe backup retire`");
  return std::cout.flush() && (!may_lose_writes || o.accepts_data_loss) ? 0 : 1;
}

int verify(const backup_options& o) {
  command_environment env(o.place);
  const auto data = o.place.configured_data();
  const auto result = with_progress("verifying", [&](const auto& told) -> backup::repository_verdict {
    if (o.all) return backup::verify_all(env, data, told, was_told_to_stop);
    return {{backup::run_restore_test(env, data, o.name, told, was_told_to_stop)}, {}};
  });
  for (const auto& [name, found] : result.intact)
    std::cout << name << " is intact up to " << zxid_text(found.last) << ": " << counted(found.znodes, "znode") << ", "
              << counted(found.sessions, "session")
              << (found.compared_with.empty() ? "" : "; " + found.compared_with + " leads to the same tree") << "\n";
  for (const auto& failure : result.failures) complain(failure);
  if (o.all)
    std::cout << counted(result.intact.size(), "backup") << " intact, " << result.failures.size() << " failed\n";
  const auto protection = env.repository().test_protection();
  if (!protection.problem.empty()) complain(protection.problem);
  warn_of_retention(o.place);
  return std::cout.flush() && result.failures.empty() && !protection.is_absent ? 0 : 1;
}

/// A configuration that was copied from another ensemble names that ensemble's repository, and may retain fewer backups.
void require_own_repository(backup::environment& env, const std::filesystem::path& data) {
  backup::require_known_repository(env, data);
  const auto recorded = backup::recorded_backups(env, data);
  if (!recorded.unavailable) return;
  throw std::runtime_error("the node in " + data.string() +
                           " could not use this repository at its last attempt: " + recorded.problem +
                           ". Nothing was removed; to prune it anyway, give --repository=WHERE and --keep=N");
}

bool has_only_first_backup(const backup::contents& all) {
  return all.bases.size() == 1 && all.other_bases.empty() && all.end_of(all.bases.back()) > all.bases.back().last;
}

int prune(const backup_options& o) {
  const auto& c = o.place.config;
  const backup::policy when{.every_ms = c.every_ms, .every_transactions = c.every_transactions};
  const backup::retention configured{o.place.source.empty() ? 0 : c.keep, c.keep_for_ms, when.period_ms(), c.keep_log};
  const auto rule = backup::override_retention(
      configured, o.keep,
      o.keep_days < 0 ? std::nullopt : std::optional(std::min(o.keep_days, INT64_MAX / ms_per_day) * ms_per_day));
  auto repository = open_store(o.place);
  command_environment env(o.place, repository);
  require_own_repository(env, o.place.configured_data());
  const auto plan = backup::prune_repository(env, rule, o.dry_run, o.place.configured_data());
  if (plan.expired.empty() && o.keep == 1 && has_only_first_backup(repository.list()))
    complain(
        "nothing can be removed, because the only base backup needs the whole log archive. To free that space, run "
        "`troupe backup now`, and then repeat this command with --keep-days=0. The new backup needs free space. If the "
        "repository shares a disk with a node, `troupe status` offers these commands only if the backup fits");
  const auto* verb = o.dry_run ? "would remove " : "removed ";
  for (const auto& base : plan.expired) std::cout << verb << base.name << "\n";
  if (rule.keep_log != 0 && !plan.unneeded_log.empty())
    std::cout << verb << "the log archive before " << plan.with_log.front().name << "\n";
  warn_of_retention(o.place);
  return 0;
}

int set_pin(const backup_options& o, bool pinned) {
  command_environment env(o.place);
  backup::require_known_repository(env, o.place.configured_data());
  if (pinned) {
    const auto name = backup::pin_backup(env, o.name, o.place.configured_data());
    std::cout << "pinned " << name << "\n";
  } else {
    backup::unpin_backup(env.repository(), o.name);
    std::cout << "unpinned " << o.name << "\n";
  }
  return std::cout.flush() ? 0 : 1;
}

int retire(const backup_options& o) {
  command_environment env(o.place);
  backup::require_known_repository(env, o.place.configured_data());
  backup::retire_timeline(env, o.name, o.place.configured_data());
  std::cout << "retired " << o.name << "; `troupe restore --timeline` can restore it until retention removes it\n";
  return std::cout.flush() ? 0 : 1;
}

int init_repository(const backup_options& o) {
  const auto& config = o.place.config;
  if (config.in_directory() && !o.dry_run) backup::create_repository_directory(config.to, o.place.configured_data());
  const auto new_id = persistence::system_medium().fresh_id();
  std::optional<std::uint64_t> id;
  if (!config.in_directory() || std::filesystem::exists(config.to)) {
    auto repository = open_store(o.place);
    id = o.dry_run ? backup::read_repository_id(repository) : backup::initialize_repository(repository, new_id);
  }
  if (id)
    std::cout << "repository " << backup::repository_id_text(*id)
              << (id == new_id ? " created\n" : " exists already\n");
  else
    std::cout << "a repository would be created; nothing was changed\n";
  return std::cout.flush() ? 0 : 1;
}

/// Hidden from the help, because only a node runs it.
CLI::App* add_service(CLI::App& app, backup_service::options& to) {
  auto* command = app.add_subcommand("serve", "Runs the backup process of a node.");
  command->group("");
  command->add_option("--data", to.data)->required();
  command->add_option("--memory", to.memory_bytes);
  command->add_option("--reserve", to.reserve_bytes);
  command->add_option("--member", to.addresses);
  command->add_flag("--probe", to.probe);
  command
      ->add_option_function<std::string>("--backup", [&to](const std::string& map) { to.config = parse_backup(map); })
      ->envname("TROUPE_BACKUP")  // Repository commands may contain tokens, which must not show in `ps`.
      ->required();
  return command;
}

CLI::App* add_snapshot_service(CLI::App& app, snapshot_service::options& to) {
  auto* command = app.add_subcommand("snapshot", "Makes the file of the admin command snapshot for a node.");
  command->group("");
  command->add_option("--data", to.data)->required();
  command->add_option("--applied", to.applied)->required();
  command->add_option("--memory", to.memory_bytes);
  return command;
}

}  // namespace

run_command add_backup(CLI::App& app) {
  auto options = std::make_shared<backup_options>();
  auto service = std::make_shared<backup_service::options>();
  auto* command = app.add_subcommand("backup", "Takes, lists, verifies and prunes backups.");
  command->require_subcommand(1);
  const auto add = [&](const char* name, const char* says) {
    auto* one = command->add_subcommand(name, says);
    add_place_options(*one, options->place, options->ensemble);
    return one;
  };
  auto* now = add("now", "Takes a base backup of a running or stopped node.");
  now->add_option("--data", options->data, "the data-dir of a node, on this machine")->type_name("DATA-DIR");
  now->add_flag("--new-key", options->new_key, "encrypts with the given key although the repository's key is lost");
  now->add_flag("--accept-data-loss", options->accepts_data_loss,
                "succeeds although the last writes may be missing, because the node does not serve");
  now->add_flag("--dry-run", options->dry_run, "only prints what would be backed up, and what would be left out");
  auto* listing = add("list", "Prints the base backups, the time ranges that can be restored, and the gaps.");
  add_json_flag(*listing, options->json);
  auto* verifying = add("verify", "Runs a restore test: loads a base backup and its archived log into memory.");
  auto* named =
      verifying->add_option("name", options->name, "the base backup, as `troupe backup list` prints it (the newest)");
  verifying->add_flag("--all", options->all, "tests every base backup, and goes on after a failure")->excludes(named);
  auto* pruning = add("prune", "Removes old base backups, and the archived log that only they need.");
  pruning->add_option("--keep", options->keep, "the number of newest base backups to retain")
      ->type_name("N")
      ->check(CLI::Range(1, 1'000'000));
  pruning
      ->add_option("--keep-days", options->keep_days,
                   "also retains the base backups that are younger than this; overrides keep-for")
      ->type_name("DAYS");
  auto* retiring = add("retire", "Gives up one of several current timelines, such as that of a clone.");
  retiring->add_option("timeline", options->name, "as `troupe backup list` prints it")->required();
  auto* pinning = add("pin", "Keeps a base backup, whatever the retention, until it is unpinned.");
  pinning->add_option("name", options->name, "the base backup, as `troupe backup list` prints it (the newest)");
  auto* unpinning = add("unpin", "Leaves a pinned base backup to retention again.");
  unpinning->add_option("name", options->name, "the base backup, as `troupe backup list` prints it")->required();
  auto* initializing = add("init", "Creates a backup repository. An existing one stays as it is.");
  for (auto* one : {pruning, initializing})
    one->add_flag("--dry-run", options->dry_run, "only prints what would change");
  for (auto* one : {now, listing, verifying, pruning, retiring, pinning, unpinning, initializing})
    shorten_help(*one, {"--data", "--all", "--keep", "--json"});
  auto* serving = add_service(*command, *service);
  auto snapshot = std::make_shared<snapshot_service::options>();
  auto* snapshotting = add_snapshot_service(*command, *snapshot);
  return [=] {
    if (*serving) backup_service::run(*service);
    if (*snapshotting) snapshot_service::run(*snapshot);
    find_repository(*options, command->get_subcommands().front()->count("--repository") != 0);
    const bool maintains = *initializing || *pruning || *retiring || *pinning || *unpinning;
    if (*now || maintains) require_writable_repository(*options);
    if (maintains) require_no_drill(options->place);
    if (*pinning || *unpinning) return set_pin(*options, pinning->parsed());
    if (*retiring) return retire(*options);
    if (*now) return take_now(*options);
    if (*initializing) return init_repository(*options);
    if (*listing) return list_backups(options->place, options->json);
    return *verifying ? verify(*options) : prune(*options);
  };
}

}  // namespace troupe::tools
