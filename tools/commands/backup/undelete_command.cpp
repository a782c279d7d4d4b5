/// `troupe undelete`: the znodes that a deletion has removed, or a subtree as it was before a transaction, into the running ensemble.

#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <format>
#include <iostream>
#include <memory>
#include <optional>
#include <ranges>

#include "base/clock.hpp"
#include "base/hex.hpp"
#include "client/zkclient/requests.hpp"
#include "cluster/tree/path.hpp"
#include "persistence/backup/operations/undelete_history.hpp"
#include "tools/commands/backup/backup_place.hpp"
#include "tools/commands/backup/command_environment.hpp"
#include "tools/commands/backup/plan_text.hpp"
#include "tools/commands/backup/process_id.hpp"
#include "tools/commands/backup/short_help.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/ensemble_nodes.hpp"
#include "tools/commands/common/ensemble_options.hpp"
#include "tools/commands/common/time_argument.hpp"
#include "tools/commands/common/wait_notice.hpp"
#include "tools/commands/data/subtree_restore.hpp"

namespace troupe::tools {

namespace {

struct undelete_options {
  backup::undelete_request request;  ///< `undelete` adds what follows from the repository, the ensemble and `wait_s`
  unsigned wait_s = 30;
  bool remove = false;
  bool overwrite = false;
  bool dry_run = false;
  bool yes = false;
};

struct undelete_arguments {
  backup_place place;
  ensemble_options ensemble;
  std::string at;
  std::string since;
  undelete_options options;
};

class connected_ensemble final : public backup::running_ensemble {
 public:
  explicit connected_ensemble(const client_options& server) : client_(open_session(server)) {}

  zxid_t committed_zxid() override {
    const auto error = call(client_, zkclient::requests::sync("/")).error;
    if (error != zk::err::ok) throw std::runtime_error("the ensemble refuses sync: " + text_of(error));
    return client_.session().last_zxid;
  }

  /// A multi with one check changes nothing, but it is logged, even for a local session.
  backup::own_transaction log_own_transaction() override {
    const auto after = client_.session().last_zxid;
    constexpr std::int32_t any_version = -1;
    const auto check = zkclient::requests::check("/zookeeper/config", any_version);
    const auto reply = call(client_, zkclient::requests::multi({check.as_part()}));
    const bool logged = reply.error == zk::err::ok && reply.value.error == zk::err::ok;
    return {client_.session().id, after, logged ? client_.session().last_zxid : after};
  }

  backup::served_znode look_up(const std::string& path) {
    const auto reply = call(client_, zkclient::requests::exists(path));
    return {reply.error, reply.value};
  }

  void idle_ms(std::int64_t duration) override { client_.idle(std::chrono::milliseconds(duration)); }
  std::int64_t monotonic_ms() override { return steady_clock_ms(); }

 private:
  client client_;
};

void set_moment_before(const std::string& at, backup::moment& when) {
  if (at.starts_with("0x"))
    when.zxid = parse_zxid(at) - 1;
  else if (!at.empty())
    when.time_ms = parse_time_argument(at, system_clock_ms()).first_ms - 1;
}

void print_earlier_deletes(const backup::deletion& found) {
  constexpr std::size_t max_lines = 10;
  const auto unlisted = found.earlier.size() - std::min(found.earlier.size(), max_lines);
  if (unlisted != 0) std::cout << "! `troupe log --path` lists more deletes that came before this deletion\n";
  for (const auto& one : found.earlier | std::views::drop(unlisted))
    std::cout << std::format(
        "! {} is not restored: {} deleted it earlier{}; see --since={}\n", one.first_path, one.author.text(),
        one.znodes == 1 ? "" : std::format(", as the first of {} znodes", one.znodes), to_hex(one.first.zxid));
}

subtrees::earlier_subtree collect_deleted_znodes(const backup::undelete_history& history, backup::undelete_plan& plan,
                                                 const std::string& top) {
  constexpr std::size_t max_left_out = 100'000;
  const auto& found = plan.undone.value();
  subtrees::earlier_subtree deleted(top, plan.point.zxid);
  std::vector<backup::deleted_znode> of_others;  // They may have gone on with their work while the deletion ran.
  const auto collect = [&](const tree::database& before, const backup::deleted_znode& znode, bool returns) {
    if (returns)
      deleted.add(before, znode.path);
    else if (!znode.is_ephemeral && !znode.author.is_server() && of_others.size() < max_left_out)
      of_others.push_back(znode);
  };
  while_reading("reading the deletion", [&](const auto& told) { history.replay_deletion(plan, collect, told); });
  std::cout << std::format("{} was deleted by {} at {}", top, found.author.text(),
                           moment_text(found.last.zxid, found.last.time_ms));
  if (found.first != found.last) std::cout << ", beginning with " << moment_text(found.first.zxid, found.first.time_ms);
  std::cout << "\nEach znode returns as it was just before its own deletion:\n";
  print_earlier_deletes(found);
  for (const auto& znode : of_others)
    std::cout << std::format("! {} is not restored: another session deleted it at {} ({})\n", znode.path,
                             to_hex(znode.zxid), znode.author.text());
  if (!of_others.empty())
    std::cout << "--at=" << to_hex(found.first.zxid) << " also restores what those other sessions have deleted.\n";
  return deleted;
}

void examine_target(backup::undelete_history& history, const client_options& server) {
  std::optional<connected_ensemble> target;
  const auto look_up = [&](const std::string& path) {
    // The server may be a follower that lags, and committed_zxid syncs it.
    if (!target) target.emplace(server).committed_zxid();
    return target->look_up(path);
  };
  while_reading("reading the backup", [&](const auto& told) { history.examine_target(look_up, told); });
}

subtrees::earlier_subtree find_earlier_subtree(const backup_place& place, const client_options& server,
                                               const backup::undelete_request& request) {
  const auto& path = request.path;
  command_environment env(place);
  backup::undelete_history history(env, request);
  if (request.copies) examine_target(history, server);
  while_showing("waiting for the log archive", [&] {
    connected_ensemble ensemble(server);
    const wait_notice waiting(std::string("the log archive to reach the ensemble; --wait=SECONDS limits that") +
                              (request.data.empty()
                                   ? ". On the machine of a node, --data=DATA-DIR reads the latest transactions at once"
                                   : ""));
    history.catch_up(ensemble);
  });
  auto plan = with_progress("reading the backup", [&](const auto& told) { return history.plan(told); });
  if (plan.undone) return collect_deleted_znodes(history, plan, path);
  print_restore_shortfall(plan.point);
  const auto moment = moment_text(plan.point.zxid, plan.point.time_ms);
  subtrees::earlier_subtree earlier(plan.earlier->take_tree(), path);
  if (request.copies && earlier.empty())
    throw usage_error(path + ": there is no such znode in the backup as of " + moment);
  if (request.copies) std::cout << "Transaction " << to_hex(plan.point.zxid) << " is included.\n";
  std::cout << path << " as of " << moment << ":\n";
  return earlier;
}

bool operator_agrees() {
  std::cout << "Stop the clients that write these znodes first, because the changes are not one transaction.\n"
            << "Write this to the ensemble? [y/N] " << std::flush;
  std::string answer;
  return std::getline(std::cin, answer) && (answer == "y" || answer == "yes");
}

bool has_readable_log(const std::filesystem::path& data_dir) {
  const auto file = data_dir / "log" / "data.mdb";
  if (::access(file.c_str(), R_OK) == 0) return true;
  const int error = errno;
  if (error != ENOENT)
    complain(file.string() + ": cannot be read: " + std::strerror(error) + "; using only the log archive");
  return false;
}

void identify_target(const ensemble_options& ensemble, backup::undelete_request& request) try {
  const auto view = survey_ensemble(ensemble).now.view;
  const auto* backups = view.backups();
  request.target_id = view.members.identity.id;
  request.target_may_lack_backup = backups != nullptr && !backups->healthy;
} catch (const std::runtime_error&) {
  // The connection that follows reports a server that cannot be reached.
}

int undelete(const backup_place& place, const ensemble_options& ensemble, undelete_options o) try {
  const auto server = ensemble.connection();
  auto& request = o.request;
  request.configured_data = place.configured_data();
  request.servers = server.servers;
  request.wait_ms = std::int64_t{o.wait_s} * 1000;
  if (request.data.empty() && place.node && has_readable_log(place.node->data_dir)) request.data = place.node->data_dir;
  if (!request.data.empty()) take_free_process_id(request.data);
  if (request.copies && request.when.time_ms && request.data.empty()) identify_target(ensemble, request);
  auto earlier = find_earlier_subtree(place, server, request);
  const bool names_moment = request.copies || request.when.zxid || request.when.time_ms;
  const subtrees::undelete_choices choices{names_moment, o.remove, o.overwrite};
  const auto plan = plan_on(server, earlier.undelete_request(choices));
  print_changes(plan);
  for (const auto& path : earlier.conflicts(plan, choices))
    std::cout << "! " << path << " was created again, with other data or another ACL\n";
  earlier.require_no_conflict(plan, choices);
  const bool changes = !plan.writes.empty() || !plan.removals.empty() || !plan.counters.empty();
  const bool asks = changes && !o.dry_run && !o.yes && ::isatty(STDIN_FILENO) == 1;
  if (asks) print_totals(plan, true);
  if (asks && !operator_agrees()) throw std::runtime_error("nothing was changed");
  if (!o.dry_run) execute_on(server, plan);
  print_totals(plan, o.dry_run);
  return std::cout.flush() ? 0 : 1;
} catch (const backup::archive_gap& e) {
  throw backup::archive_gap(std::string(e.what()) +
                            "\nnothing was changed; --allow-gap uses what is there. That suits the backups of another "
                            "ensemble, but in their own ensemble it also undoes the writes that they lack");
}

void add_catch_up_options(CLI::App& command, undelete_options& to) {
  command
      .add_option("--data", to.request.data,
                  "the data-dir of a running node, for transactions that are not archived yet (that of the\n"
                  "configuration file)")
      ->type_name("DATA-DIR");
  command.add_option("--wait", to.wait_s, "without a node's log: how long to wait for the log archive (30)")
      ->type_name("SECONDS");
}

std::string advice_without_backups(const std::string& path) {
  return "\nWithout backups, a node's own transaction log may still have the data. Stop one node soon, find the "
         "deletion with `troupe log --data=DATA-DIR --path=" +
         path +
         "`, and print the znodes with `troupe tree "
         "--data=DATA-DIR --path=" +
         path + " --at=ZXID`. ZXID is the last transaction before the deletion.";
}

void complete_or_name_alternative(undelete_arguments& given) {
  auto& place = given.place;
  const auto advice = advice_without_backups(given.options.request.path);
  try {
    complete(place, given.ensemble);
  } catch (const usage_error& e) {
    if (!place.node || place.node->backup.on()) throw;
    throw usage_error(e.what() + advice);
  }
  if (!place.is_named()) throw usage_error("undelete: name the backup repository with --repository=WHERE" + advice);
}

int undelete_command(undelete_arguments& given, bool has_repository_option) {
  auto& request = given.options.request;
  if (!tree::valid_path(request.path))
    throw usage_error("'" + request.path + "' is not a path; one looks like /app/config");
  // If the user has given --repository, even an empty one, this machine's node is only the target, and not also the source.
  if (!given.place.is_named() && !has_repository_option) given.ensemble.default_to_local_node();
  if (auto target = given.ensemble; !target.default_to_local_node())
    throw usage_error(
        "undelete: --server=HOST:PORT is missing: the running ensemble (or --config-file, --zoo-cfg, --dir)");
  complete_or_name_alternative(given);
  set_moment_before(given.at, request.when);
  if (!given.since.empty()) request.since = parse_zxid(given.since);
  return undelete(given.place, given.ensemble, given.options);
}

void add_copy_options(CLI::App& command, backup::undelete_request& to) {
  auto* copy = command.add_flag("--copy", to.copies,
                                "also accepts the backups of another ensemble or timeline; without --at, restores\n"
                                "the last state that they have");
  command.add_option("--timeline", to.timeline, "the timeline, as `troupe backup list` prints it")
      ->type_name("NAME")
      ->needs(copy);
  command.add_option("--backup", to.base_name, "the base backup, as `troupe backup list` prints it")
      ->type_name("NAME")
      ->needs(copy)
      ->excludes("--timeline");
}

}  // namespace

run_command add_undelete(CLI::App& app) {
  auto given = std::make_shared<undelete_arguments>();
  auto* options = &given->options;
  auto* command = app.add_subcommand("undelete",
                                     "Restores a znode and its subtree into the running ensemble, as they were just\n"
                                     "before their last deletion, or before a bad write.");
  command->add_option("path", options->request.path, "the znode, such as /app")->required();
  command->add_option("--at", given->at, "restores the state just before this zxid or time, instead of the deletion")
      ->type_name("ZXID|TIME");
  add_place_options(*command, given->place, given->ensemble);
  add_catch_up_options(*command, *options);
  add_copy_options(*command, options->request);
  command->add_option("--since", given->since, "the first transaction of the deletion, if the command cannot tell")
      ->type_name("ZXID")
      ->excludes("--at")
      ->excludes("--copy");
  command->add_flag("--allow-gap", options->request.when.allow_gap,
                    "continues even if transactions are missing from the backups");
  command->add_flag("--delete", options->remove, "also deletes the znodes in the subtree that were created since");
  command->add_flag("--overwrite", options->overwrite,
                    "replaces znodes that were created again since; --delete implies it");
  command->add_flag("--dry-run", options->dry_run, "only prints what would change");
  command->add_flag("--yes", options->yes, "does not ask for confirmation on a terminal");
  shorten_help(*command, {"--at", "--delete", "--server"});
  return [given, command] { return undelete_command(*given, command->count("--repository") != 0); };
}

}  // namespace troupe::tools
