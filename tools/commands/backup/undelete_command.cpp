/// `troupe undelete`: a subtree as it was just before its deletion, or before another transaction, into the running ensemble.

#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <iostream>
#include <memory>

#include "actors/zkclient/requests.hpp"
#include "base/clock.hpp"
#include "base/hex.hpp"
#include "cluster/tree/path.hpp"
#include "persistence/backup/operations/undelete_history.hpp"
#include "tools/commands/backup/command_environment.hpp"
#include "tools/commands/backup/process_id.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/ensemble_options.hpp"
#include "tools/commands/common/time_argument.hpp"
#include "tools/commands/data/subtree_restore.hpp"

namespace troupe::tools {

namespace {

struct undelete_options {
  backup_place place;
  ensemble_options ensemble;
  std::string path, at;
  std::filesystem::path data;
  unsigned wait_s = 30;
  bool dry_run = false, remove = false, yes = false, allow_gap = false, overwrite = false;
};

class connected_ensemble final : public backup::running_ensemble {
 public:
  explicit connected_ensemble(const client_options& server) : client_(server) {}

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

  void idle_ms(std::int64_t duration) override { client_.idle(std::chrono::milliseconds(duration)); }
  std::int64_t monotonic_ms() override { return steady_clock_ms(); }

 private:
  client client_;
};

/// Just before the transaction or the time of --at; neither is set without that option.
backup::moment moment_before(const undelete_options& o) {
  backup::moment when;
  when.allow_gap = o.allow_gap;
  if (o.at.starts_with("0x"))
    when.zxid = parse_zxid(o.at) - 1;
  else if (!o.at.empty())
    when.time_ms = parse_time_argument(o.at, system_clock_ms()).first_ms - 1;
  return when;
}

void print_left_out(const backup::deletion& found, const subtrees::earlier_subtree& earlier) {
  if (found.unlisted_deletes != 0)
    std::cout << "! " << found.unlisted_deletes << " older deletes were not examined; `troupe log --path` lists them\n";
  for (const auto& znode : found.deletes)
    if (!earlier.contains(znode.path))
      std::cout << "! " << znode.path << " is not restored: it was ephemeral or absent at that moment; deleted at "
                << to_hex(znode.zxid) << "\n";
}

subtrees::earlier_subtree find_earlier_subtree(const undelete_options& o) {
  const auto server = o.ensemble.connection();
  command_environment env(o.place);
  backup::undelete_history history(env, {o.path, moment_before(o), o.data, o.place.configured_data(), server.servers,
                                         std::int64_t{o.wait_s} * 1000});
  while_showing("waiting for the log archive", [&] {
    connected_ensemble ensemble(server);
    history.catch_up(ensemble);
  });
  const auto plan = with_progress("reading the backup", [&](const auto& told) { return history.plan(told); });
  if (const auto& found = plan.undone)
    std::cout << o.path << " was deleted by session " << to_hex(found->session) << " at "
              << moment_text(found->last, found->last_ms)
              << (found->first == found->last ? "" : ", beginning with " + moment_text(found->first, found->first_ms))
              << "\n";
  const auto time_ms = plan.earlier->time_ms() != 0 ? plan.earlier->time_ms() : plan.base.checkpoint_ms;
  std::cout << o.path << " as of " << moment_text(plan.earlier->tree().zxid(), time_ms) << ":\n";
  subtrees::earlier_subtree earlier(plan.earlier->take_tree(), o.path);
  if (plan.undone) print_left_out(*plan.undone, earlier);
  return earlier;
}

bool operator_agrees() {
  std::cout << "Write this to the ensemble? [y/N] " << std::flush;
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

int undelete(undelete_options& o) {
  if (!tree::valid_path(o.path)) throw usage_error("'" + o.path + "' is not a path; one looks like /app/config");
  if (!o.ensemble.is_named())
    throw usage_error(
        "undelete: --server=HOST:PORT is missing: the running ensemble (or --config-file, --zoo-cfg, --dir)");
  complete(o.place, o.ensemble);
  if (o.data.empty() && o.place.node && has_readable_log(o.place.node->data_dir)) o.data = o.place.node->data_dir;
  if (!o.data.empty()) take_free_process_id(o.data);
  auto earlier = find_earlier_subtree(o);
  const subtrees::undelete_choices choices{!o.at.empty(), o.remove, o.overwrite};
  const auto server = o.ensemble.connection();
  const auto plan = plan_on(server, earlier.undelete_request(choices));
  print_changes(plan);
  for (const auto& path : earlier.conflicts(plan, choices))
    std::cout << "! " << path << " was created again, with other data or another ACL\n";
  earlier.require_no_conflict(plan, choices);
  const bool asks = !o.dry_run && !o.yes && ::isatty(STDIN_FILENO) == 1;
  if (asks) print_totals(plan, true);
  if (asks && !operator_agrees()) throw std::runtime_error("nothing was changed");
  if (!o.dry_run) execute_on(server, plan);
  print_totals(plan, o.dry_run);
  return std::cout.flush() ? 0 : 1;
}

}  // namespace

run_command add_undelete(CLI::App& app) {
  auto options = std::make_shared<undelete_options>();
  auto* command = app.add_subcommand("undelete",
                                     "Restores a znode and its subtree into the running ensemble, as they were just\n"
                                     "before their last deletion, or before a bad write.");
  command->add_option("path", options->path, "the znode, such as /app")->required();
  command->add_option("--at", options->at, "restores the state just before this zxid or time, instead of the deletion")
      ->type_name("ZXID|TIME");
  add_place_options(*command, options->place, options->ensemble);
  command
      ->add_option("--data", options->data,
                   "the data-dir of a running node, for transactions that are not archived yet (that of the\n"
                   "configuration file)")
      ->type_name("DATA-DIR");
  command->add_option("--wait", options->wait_s, "without a node's log: how long to wait for the log archive (30)")
      ->type_name("SECONDS");
  command->add_flag("--allow-gap", options->allow_gap, "continues even if transactions are missing from the history");
  command->add_flag("--delete", options->remove, "also deletes the znodes in the subtree that were created since");
  command->add_flag("--overwrite", options->overwrite,
                    "replaces znodes that were created again since; --delete implies it");
  command->add_flag("--dry-run", options->dry_run, "only prints what would change");
  command->add_flag("--yes", options->yes, "does not ask for confirmation on a terminal");
  return [options] {
    try {
      return undelete(*options);
    } catch (const backup::archive_gap& e) {
      throw backup::archive_gap(std::string(e.what()) + "\nnothing was changed; --allow-gap uses what is there");
    }
  };
}

}  // namespace troupe::tools
