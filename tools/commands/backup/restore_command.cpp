/// `troupe restore`: a backup as the beginning of nodes, or a part of it into a running ensemble.

#include <iostream>
#include <memory>
#include <random>

#include "base/clock.hpp"
#include "persistence/backup/ensemble_restore.hpp"
#include "persistence/store/log_store.hpp"
#include "tools/commands/backup/backup_place.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/progress_bar.hpp"
#include "tools/commands/common/time_argument.hpp"
#include "tools/commands/data/subtree_restore.hpp"

namespace troupe::tools {

namespace fs = std::filesystem;
using persistence::zxid_text;

namespace {

struct restore_options {
  backup_place place;
  std::vector<fs::path> into;
  std::string name, to_zxid, to_time, path, mark;
  server_options server;
  bool replace = false, dry_run = false, remove = false, allow_gap = false;
};

backup::moment moment_of(const restore_options& o) {
  backup::moment out;
  out.allow_gap = o.allow_gap;
  if (!o.to_zxid.empty()) out.zxid = parse_zxid(o.to_zxid);
  if (!o.to_time.empty()) out.time_ms = parse_time_argument(o.to_time, system_clock_ms()).last_ms;
  return out;
}

/// One run of the command: the repository, the moment, and the base backup that leads there.
class restore_job {
 public:
  explicit restore_job(const restore_options& options)
      : options_(options), when_(moment_of(options)), store_(open_store(options.place, true)) {
    when_.known_archived = known_archived_zxid(options.place, store_);
    all_ = list_known_repository(options.place, store_, options.allow_gap || !options.name.empty());
    if (const auto marked = backup::zxid_in_mark(options.mark)) follow_mark(*marked);
    base_ = wanted(all_, options.name, when_);
  }

  void restore_nodes() {
    const auto now_ms = system_clock_ms();
    const backup::restore_request request{base_, when_, {options_.into, options_.replace}, options_.mark};
    const backup::ensemble_restore operation(store_, all_, request, now_ms, std::random_device{}());
    for (const auto& warning : operation.plan().warnings) complain(warning);
    if (options_.dry_run) {
      const auto restored = read_tree();
      std::cout << counted(restored->tree().node_count(), "znode") << " as of " << zxid_text(reached_)
                << " would be restored; nothing was changed\n";
      print_reached();
      return;
    }
    std::string mark;
    const inherited_repository repository(options_.place, options_.into);
    for (const auto& directory : options_.into) {
      mark = restore_node(operation, directory);
      repository.record_in(directory);
    }
    wait_for_next_epoch(now_ms);
    print_reached();
    report_shortfall();
    std::cout << "On another machine: the same with --mark=" << mark << ", or an empty data-dir\n";
  }

  void restore_subtree() {
    auto restored = read_tree();
    const subtree_restore earlier(restored->tree(), options_.path);
    const auto moment = moment_text(*restored, base_);
    restored.reset();
    if (earlier.empty()) throw usage_error(options_.path + ": there is no such znode in the backup as of " + moment);
    std::cout << options_.path << " as of " << moment << ":\n";
    earlier.write(options_.server, options_.remove, options_.dry_run);
  }

 private:
  void follow_mark(zxid_t marked) {
    if (when_.zxid && *when_.zxid < marked)
      throw usage_error("the mark " + options_.mark + " belongs to a restore up to " + zxid_text(marked) +
                        "; leave --to-zxid out");
    // Without a moment the newest backup is meant, which may be one of the restored ensemble itself.
    if (!when_.zxid && !when_.time_ms)
      backup::require_older_than_mark(all_, wanted(all_, options_.name, {}), options_.mark);
    when_ = {.zxid = marked};
  }

  std::unique_ptr<backup::replay> read_tree() {
    auto restored = with_progress("reading the backup", [&](const auto& told) {
      return backup::restore(store_, all_, base_, when_, nullptr, told);
    });
    note_reached(*restored);
    report_shortfall();
    return restored;
  }

  /// Returns the mark.
  std::string restore_node(const backup::ensemble_restore& operation, const fs::path& directory) {
    const auto made = with_progress("restoring", [&](const auto& told) { return operation.execute(directory, told); });
    reached_ = made.zxid;
    reached_text_ = moment_text(made.zxid, made.time_ms);
    std::cout << directory.string() << ": " << counted(made.znodes, "znode") << " as of " << zxid_text(made.zxid)
              << ", ready for a node to start on"
              << (made.set_aside.empty() ? "" : "; its previous files are in " + made.set_aside.string()) << "\n";
    return made.mark;
  }

  void note_reached(const backup::replay& restored) {
    reached_ = restored.tree().zxid();
    reached_text_ = moment_text(restored, base_);
  }

  /// The time has a line of its own, because scripts parse the line before it.
  void print_reached() const { std::cout << "The last transaction is " << reached_text_ << ".\n"; }

  /// Says so if the archive ended before the moment.
  void report_shortfall() const {
    if (reached_ != all_.end_of(base_) || when_.zxid == reached_) return;
    const auto covered = backup::coverage_of(all_, when_.known_archived);
    const auto* gap = covered.gap_after(reached_);
    if (gap != nullptr && when_.allow_gap) complain("restored only up to " + zxid_text(reached_) + ": " + gap->text());
    if (gap == nullptr && (when_.zxid || when_.time_ms) && reached_ == covered.ranges.back().last)
      std::cout << "The repository has no later transaction than " << zxid_text(reached_) << ".\n";
  }

  const restore_options& options_;
  backup::moment when_;
  backup::store store_;
  backup::contents all_;
  backup::manifest base_;
  zxid_t reached_ = 0;
  std::string reached_text_;
};

int restore_command(restore_options& o) {
  complete(o.place);
  if (o.into.empty() == o.server.servers.empty())
    throw usage_error(
        "restore: give either --into=DATA-DIR to restore a node, or --server=HOST:PORT --path=/a to restore a subtree "
        "into a running ensemble");
  if (!o.server.servers.empty() && o.path.empty())
    throw usage_error("restore: --path=/a is missing; name the subtree to restore, or / for the whole tree");
  try {
    restore_job job(o);
    if (o.into.empty())
      job.restore_subtree();
    else
      job.restore_nodes();
  } catch (const backup::invalid_request& e) {
    throw usage_error(e.what());
  } catch (const backup::archive_gap& e) {
    throw backup::archive_gap(std::string(e.what()) +
                              "\nnothing was restored; --allow-gap restores the last state before the gap, and "
                              "`troupe backup list` shows what is restorable");
  }
  return std::cout.flush() ? 0 : 1;
}

}  // namespace

run_command add_restore(CLI::App& app) {
  auto options = std::make_shared<restore_options>();
  auto* command = app.add_subcommand("restore",
                                     "Restores a backup into the data directories of a new ensemble, or a subtree\n"
                                     "into a running ensemble.");
  add_place_options(*command, options->place, "--from");
  auto* into = command->add_option("--into", options->into, "an empty data-dir; repeatable, for each node of a machine")
                   ->type_name("DATA-DIR")
                   ->allow_extra_args(false);
  command
      ->add_flag("--replace", options->replace,
                 "with --into: first moves a stopped node's files to DATA-DIR/before-TIME")
      ->needs(into);
  command
      ->add_option("--ensemble-id,--mark", options->mark,
                   "with --into: the mark that the first restore printed; only nodes with the same mark form an\n"
                   "ensemble (a new mark)")
      ->type_name("WORD")
      ->needs(into);
  command
      ->add_option("--backup", options->name,
                   "the base backup, as `troupe backup list` prints it (the newest that reaches the moment)")
      ->type_name("NAME");
  auto* zxid = command->add_option("--to-zxid", options->to_zxid, "restores the state right after this transaction")
                   ->type_name("ZXID");
  command
      ->add_option(
          "--to-time", options->to_time,
          "the point in time: 2026-01-31T23:59:59Z, with an offset such as +02:00, \"2026-01-31 23:59 local\",\n"
          "or \"10 minutes ago\". Without a zone: UTC")
      ->type_name("TIME")
      ->excludes(zxid);
  command->add_flag("--allow-gap", options->allow_gap,
                    "if the log archive has a gap before that moment: restores the last state before the gap");
  add_server_options(*command, options->server);
  add_path_option(*command, options->path, "with --server: the root of the subtree to restore")->needs("--server");
  command
      ->add_flag("--delete", options->remove,
                 "with --server: deletes the znodes of the subtree that are not in the backup")
      ->needs("--server");
  command->add_flag("--dry-run", options->dry_run, "only prints what would be restored");
  return [options] { return restore_command(*options); };
}

}  // namespace troupe::tools
