/// `troupe restore`: a backup as the beginning of nodes, or a part of it into a running ensemble.

#include <unistd.h>

#include <charconv>
#include <cstring>
#include <ctime>
#include <iostream>
#include <memory>
#include <random>

#include "base/clock.hpp"
#include "persistence/backup/restoring.hpp"
#include "persistence/directory/founding.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/log_store.hpp"
#include "tools/commands/backup_place.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common_options.hpp"
#include "tools/commands/ensemble_directory.hpp"
#include "tools/commands/progress_bar.hpp"
#include "tools/commands/subtree.hpp"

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

/// As `troupe log` prints it, or without the milliseconds: then the end of that second.
std::int64_t parse_time(const std::string& text) {
  std::tm parts{};
  const auto* end = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  std::string_view rest = end == nullptr ? "" : end;
  if (rest.ends_with('Z')) rest.remove_suffix(1);
  unsigned ms = 999;
  const bool has_ms = rest.size() == 4 && rest.front() == '.' &&
                      std::from_chars(rest.data() + 1, rest.data() + 4, ms).ptr == rest.data() + 4;
  if (end == nullptr || (!rest.empty() && !has_ms))
    throw usage_error("'" + text +
                      "' is no time; one looks like 2026-01-31T23:59:59Z or 2026-01-31T23:59:59.123Z, in UTC");
  return static_cast<std::int64_t>(::timegm(&parts)) * 1000 + ms;
}

backup::moment moment_of(const restore_options& o) {
  backup::moment out;
  if (!o.to_zxid.empty()) out.zxid = parse_zxid(o.to_zxid);
  if (!o.to_time.empty()) out.time_ms = parse_time(o.to_time);
  return out;
}

/// What all nodes of a restored ensemble begin with.
struct beginning {
  /// Tells it from the ensemble that was backed up, and from those that were restored before. One of ours ends with the epoch,
  /// so that this is the same on each machine, whatever the store has got meanwhile.
  std::string mark;
  epoch_t epoch = 0;
};
constexpr std::string_view before_epoch = "-epoch-";

beginning beginning_of(const std::string& mark, const backup::contents& all, const backup::manifest& m) {
  const auto last_epoch = [&](const backup::manifest& one) { return std::max(one.epoch, epoch_of(all.end_of(one))); };
  if (mark.empty()) {
    // Also beyond an ensemble that was restored before, and has backed itself up here.
    epoch_t epoch = 0;
    for (const auto& one : all.bases) epoch = std::max(epoch, last_epoch(one) + epochs_ahead);
    char chance[20];
    std::snprintf(chance, sizeof chance, "%08x", std::random_device{}());
    return {chance + std::string(before_epoch) + std::to_string(epoch), epoch};
  }
  const auto at = mark.rfind(before_epoch);
  if (at == std::string::npos) return {mark, last_epoch(m) + epochs_ahead};
  epoch_t epoch = 0;
  std::from_chars(mark.data() + at + before_epoch.size(), mark.data() + mark.size(), epoch);
  if (epoch <= last_epoch(m))
    throw usage_error("the backup " + m.name + " is younger than the mark " + mark +
                      ": that ensemble runs already; start this node on an empty data-dir");
  return {mark, epoch};
}

bool holds_data(const fs::path& directory) {
  std::error_code ignored;
  return fs::exists(directory / "log" / "data.mdb", ignored);
}

void require_free(const fs::path& directory, bool replace) {
  if (replace && holds_data(directory))
    persistence::lock_for_reading(directory);  // refuses a node that runs
  else
    persistence::require_foundable(directory);
}

/// What a stopped node has goes to a directory beside it.
std::optional<fs::path> move_aside(const fs::path& given) {
  const auto directory = fs::absolute(given.has_filename() ? given : given.parent_path());
  if (!holds_data(directory)) return {};
  const auto unused = persistence::lock_for_reading(directory);  // refuses a node that runs
  const auto to = directory.string() + ".before-" + utc_text(std::time(nullptr) * std::int64_t{1000}).substr(0, 19);
  if (::rename(directory.c_str(), to.c_str()) != 0)
    throw persistence::storage_error(directory.string() + ": cannot be moved to " + to + ": " + std::strerror(errno) +
                                     "; move what is in it elsewhere by hand");
  return to;
}

/// A time within a gap of the log gives an earlier tree than was asked for.
void warn_of_gap(const restore_options& o, const backup::contents& all, const backup::manifest& m, zxid_t restored) {
  if (o.to_time.empty() || restored != all.end_of(m)) return;
  const auto next =
      std::find_if(all.bases.begin(), all.bases.end(), [&](const auto& other) { return other.last > restored; });
  if (next == all.bases.end() || next->checkpoint <= restored) return;
  std::cerr << "troupe: the store has no log from " << zxid_text(restored) << " to " << zxid_text(next->checkpoint)
            << ", so the tree may be older than that time; the next that it has: --to-zxid="
            << zxid_text(next->checkpoint) << "\n";
}

std::unique_ptr<backup::replay> tree_of_backup(const restore_options& o, const backup::store& from,
                                               const backup::contents& all, const backup::manifest& m) {
  std::unique_ptr<backup::replay> restored;
  {
    progress_bar bar("reading the backup");
    restored = backup::restore(from, all, m, moment_of(o), nullptr, std::ref(bar));
  }
  warn_of_gap(o, all, m, restored->tree().zxid());
  return restored;
}

int restore_nodes(const restore_options& o, backup::store& from, const backup::contents& all,
                  const backup::manifest& m) {
  const auto when = moment_of(o);
  const auto begin = beginning_of(o.mark, all, m);
  for (const auto& directory : o.into) require_free(directory, o.replace);
  if (o.dry_run) {
    const auto restored = tree_of_backup(o, from, all, m);
    std::cout << counted(restored->tree().node_count(), "znode") << " as of " << zxid_text(restored->tree().zxid())
              << " would be restored; nothing was changed\n";
    return 0;
  }
  for (const auto& directory : o.into) {
    zxid_t zxid = 0;
    std::size_t znodes = 0;
    const auto aside = o.replace ? move_aside(directory) : std::nullopt;
    try {
      progress_bar bar("restoring");
      persistence::found_directory(
          directory, begin.epoch,
          [&](persistence::state_store& to) {
            const auto restored = backup::restore(from, all, m, when, &to, std::ref(bar));
            zxid = restored->tree().zxid();
            znodes = restored->tree().node_count();
            auto rest = restored->tree().take_delta();
            // Behind all that the old ensemble ever wrote.
            rest.zxid = make_zxid(begin.epoch, 1);
            to.write(rest);
            bar(1, 1);  // the last moment at which it can be interrupted
          },
          begin.mark);
    } catch (...) {
      if (aside) fs::rename(*aside, directory);
      throw;
    }
    warn_of_gap(o, all, m, zxid);
    std::cout << directory.string() << ": " << counted(znodes, "znode") << " as of " << zxid_text(zxid)
              << ", ready for a node to start on" << (aside ? "; what it had is in " + aside->string() : "") << "\n";
  }
  std::cout << "On another machine: the same with --mark=" << begin.mark << ", or an empty data-dir\n";
  return 0;
}

int restore_subtree(const restore_options& o, const backup::store& from, const backup::contents& all,
                    const backup::manifest& m) {
  std::map<std::string, znode_line, tree::walk_order> lines;
  {
    const auto restored = tree_of_backup(o, from, all, m);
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
  add_path_option(*command, options->path, "with --server: this znode and what is below it")->needs("--server");
  command->add_flag("--delete", options->remove, "with --server: deletes what is below it and not in the backup")
      ->needs("--server");
  command->add_flag("--dry-run", options->dry_run, "only says what would be done");
  return [options] { return restore_command(*options); };
}

}  // namespace troupe::tools
