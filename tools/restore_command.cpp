/// `troupe restore`: a backup as the beginning of nodes, or a part of it into a running ensemble.

#include <unistd.h>

#include <cstring>
#include <ctime>
#include <iostream>
#include <memory>
#include <random>

#include "persistence/backup/restoring.hpp"
#include "persistence/file_io.hpp"
#include "persistence/founding.hpp"
#include "persistence/log_store.hpp"
#include "persistence/stopped_directory.hpp"
#include "tools/backup_place.hpp"
#include "tools/commands.hpp"
#include "tools/data_commands.hpp"
#include "tools/ensemble_directory.hpp"
#include "tools/progress_bar.hpp"
#include "tools/subtree.hpp"

namespace troupe::tools {

namespace fs = std::filesystem;
using persistence::zxid_text;

namespace {

/// So far ahead of the old ensemble's epochs the restored one begins: what its clients have seen since the backup is older then.
constexpr epoch_t epochs_ahead = 1000;

struct restore_options {
  backup_place place;
  std::vector<fs::path> into;
  std::string name, to_zxid, to_time, path, mark;
  server_options server;
  bool replace = false, dry_run = false, remove = false;
};

backup::moment moment_of(const restore_options& o) {
  backup::moment out;
  if (!o.to_zxid.empty()) out.zxid = parse_zxid(o.to_zxid);
  if (o.to_time.empty()) return out;
  std::tm parts{};
  const auto* end = ::strptime(o.to_time.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  if (end == nullptr || (*end != '\0' && std::string_view(end) != "Z"))
    throw usage_error("'" + o.to_time + "' is no time; one looks like 2026-01-31T23:59:59Z");
  // To the end of that second.
  out.time_ms = static_cast<std::int64_t>(::timegm(&parts)) * 1000 + 999;
  return out;
}

/// Tells the ensemble that is made now from the one that was backed up, and from those that were restored before.
std::string new_mark() {
  std::random_device random;
  char text[20];
  std::snprintf(text, sizeof text, "%08x", random());
  return text;
}

/// What a stopped node has goes to a directory beside it.
std::optional<fs::path> move_aside(const fs::path& given) {
  const auto directory = fs::absolute(given.has_filename() ? given : given.parent_path());
  std::error_code ignored;
  if (!fs::exists(directory / "log" / "data.mdb", ignored)) return {};
  const auto unused = persistence::lock_for_reading(directory);  // refuses a node that runs
  const auto to = directory.string() + ".before-" + utc_text(std::time(nullptr) * std::int64_t{1000}).substr(0, 19);
  if (::rename(directory.c_str(), to.c_str()) != 0)
    throw persistence::storage_error(directory.string() + ": cannot be moved to " + to + ": " + std::strerror(errno) +
                                     "; move what is in it elsewhere by hand");
  return to;
}

int restore_nodes(const restore_options& o, backup::store& from, const backup::contents& all,
                  const backup::manifest& m) {
  const auto when = moment_of(o);
  const auto mark = o.mark.empty() ? new_mark() : o.mark;
  const auto epoch = std::max(m.epoch, epoch_of(all.end_of(m))) + epochs_ahead;
  for (const auto& directory : o.into) {
    zxid_t zxid = 0;
    std::size_t znodes = 0;
    const auto aside = o.replace ? move_aside(directory) : std::nullopt;
    try {
      progress_bar bar("restoring");
      persistence::found_directory(
          directory, epoch,
          [&](persistence::state_store& to) {
            const auto restored = backup::restore(from, all, m, when, &to, std::ref(bar));
            zxid = restored->tree().zxid();
            znodes = restored->tree().node_count();
            auto rest = restored->tree().take_delta();
            // Behind all that the old ensemble ever wrote.
            rest.zxid = make_zxid(epoch, 1);
            to.write(rest);
          },
          mark);
    } catch (...) {
      if (aside) fs::rename(*aside, directory);
      throw;
    }
    std::cout << directory.string() << ": " << counted(znodes, "znode") << " as of " << zxid_text(zxid)
              << ", ready for a node to start on" << (aside ? "; what it had is in " + aside->string() : "") << "\n";
  }
  std::cout << "On another machine: the same with --mark=" << mark << ", or an empty data-dir\n";
  return 0;
}

int restore_subtree(const restore_options& o, const backup::store& from, const backup::contents& all,
                    const backup::manifest& m) {
  std::map<std::string, znode_line, tree::walk_order> lines;
  {
    progress_bar bar("reading the backup");
    const auto restored = backup::restore(from, all, m, moment_of(o), nullptr, std::ref(bar));
    const auto& tree = restored->tree();
    tree::walk(tree, o.path, [&](const std::string& path, const tree::znode& node) {
      if (path == "/zookeeper" || path.starts_with("/zookeeper/")) return;
      if (tree.stat_of(node).ephemeral_owner == 0) lines.emplace(path, line_of(tree, path, node));
    });
  }
  if (lines.empty()) throw usage_error(o.path + ": there is no such znode in the backup " + m.name);
  client to(o.server.servers, o.server.identities, o.server.tls);
  const auto told = [](const std::string& what) { std::cout << what << "\n"; };
  const auto removed = o.remove ? remove_others(to, o.path, lines, o.dry_run, told) : 0;
  const auto done = write_znodes(to, lines, o.dry_run, told);
  const char* to_do = o.dry_run ? " to " : " ";
  std::cout << done.created << to_do << (o.dry_run ? "create, " : "created, ") << done.changed << to_do
            << (o.dry_run ? "change, " : "changed, ") << removed << to_do << (o.dry_run ? "delete, " : "deleted, ")
            << done.same << " as they were\n";
  return 0;
}

int restore_command(restore_options& o) {
  complete(o.place);
  if (o.into.empty() == o.server.servers.empty())
    throw usage_error(
        "restore: say either --into=DATA-DIR (the beginning of a node), or --server=HOST:PORT --path=/a (a part of it "
        "into a running ensemble)");
  if (!o.server.servers.empty() && o.path.empty())
    throw usage_error("restore: --path=/a is missing: what is to be restored in the running ensemble; / is everything");
  auto from = open_store(o.place.config);
  const auto all = from.list();
  for (const auto& problem : all.problems) complain(problem);
  const auto m = wanted(all, o.name, moment_of(o));
  return o.into.empty() ? restore_subtree(o, from, all, m) : restore_nodes(o, from, all, m);
}

}  // namespace

run_command add_restore(CLI::App& app) {
  auto options = std::make_shared<restore_options>();
  auto* command = app.add_subcommand("restore",
                                     "Makes a backup the beginning of a new ensemble's nodes; or brings back a\n"
                                     "subtree into a running one.");
  add_place_options(*command, options->place, "--from");
  auto* into = command->add_option("--into", options->into, "an empty data-dir; repeatable, for each node of a machine")
                   ->type_name("DATA-DIR")
                   ->allow_extra_args(false);
  command->add_flag("--replace", options->replace, "with --into: what a stopped node has there is moved aside")
      ->needs(into);
  command
      ->add_option("--mark", options->mark,
                   "with --into: nodes that are restored with one mark make one ensemble, and no other takes them\n"
                   "(a new one)")
      ->type_name("WORD")
      ->needs(into);
  command->add_option("--backup", options->name, "as `troupe backup list` prints it (the newest that will do)")
      ->type_name("NAME");
  auto* zxid =
      command->add_option("--to-zxid", options->to_zxid, "as it was right after this transaction")->type_name("ZXID");
  command->add_option("--to-time", options->to_time, "as it was then, such as 2026-01-31T23:59:59Z")
      ->type_name("TIME")
      ->excludes(zxid);
  add_server_options(*command, options->server);
  command->add_option("--path", options->path, "with --server: this znode and what is below it")->type_name("PATH");
  command->add_flag("--delete", options->remove, "with --server: deletes what is below it and not in the backup");
  command->add_flag("--dry-run", options->dry_run, "with --server: only says what would change");
  return [options] { return restore_command(*options); };
}

}  // namespace troupe::tools
