/// `troupe restore`: a backup as the beginning of nodes, or a part of it into a running ensemble.

#include <charconv>
#include <iostream>
#include <memory>
#include <random>

#include "base/clock.hpp"
#include "base/hex.hpp"
#include "persistence/backup/restoring.hpp"
#include "persistence/directory/founding.hpp"
#include "persistence/directory/new_history.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/store/log_store.hpp"
#include "tools/commands/backup_place.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common_options.hpp"
#include "tools/commands/progress_bar.hpp"
#include "tools/commands/subtree_restore.hpp"
#include "tools/commands/time_argument.hpp"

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
  bool replace = false, dry_run = false, remove = false, allow_gap = false;
};

/// A mark tells the restored ensemble from the original, and from those that were restored before. A generated one reads
/// "RANDOM-at-ZXID-epoch-EPOCH", so that each machine gets the same tree and epoch, whatever its clock and the repository say by then.
constexpr std::string_view before_zxid = "-at-", before_epoch = "-epoch-";

std::string new_mark(zxid_t zxid, epoch_t epoch) {
  return to_hex_digits(std::random_device{}(), 8) + std::string(before_zxid) + zxid_text(zxid) +
         std::string(before_epoch) + std::to_string(epoch);
}

std::optional<zxid_t> zxid_in_mark(std::string_view mark) {
  const auto begin = mark.find(before_zxid);
  if (begin == std::string_view::npos) return {};
  mark.remove_prefix(begin + before_zxid.size());
  return mark.starts_with("0x") ? parse_hex(mark.substr(0, mark.find('-'))) : std::nullopt;
}

epoch_t first_epoch(const std::string& mark, const backup::contents& all, const backup::manifest& m) {
  epoch_t epoch = 0;
  if (mark.empty()) {
    // Also beyond an ensemble that was restored before, and has backed itself up here.
    for (const auto& one : all.bases) epoch = std::max(epoch, last_epoch_of(all, one) + epochs_ahead);
    return epoch;
  }
  const auto at = mark.rfind(before_epoch);
  if (at == std::string::npos) return last_epoch_of(all, m) + epochs_ahead;
  std::from_chars(mark.data() + at + before_epoch.size(), mark.data() + mark.size(), epoch);
  if (epoch <= last_epoch_of(all, m))
    throw usage_error("the backup " + m.name + " is younger than the mark " + mark +
                      ": that ensemble runs already; start this node on an empty data-dir");
  return epoch;
}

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
    all_ = list_known_repository(options.place, store_);
    if (const auto marked = zxid_in_mark(options.mark)) follow_mark(*marked);
    base_ = wanted(all_, options.name, when_);
  }

  void restore_nodes() {
    const auto epoch = first_epoch(options_.mark, all_, base_);
    for (const auto& directory : options_.into) {
      if (options_.replace)
        persistence::require_replaceable(directory);
      else
        persistence::require_foundable(directory);
    }
    if (options_.dry_run) {
      const auto restored = read_tree();
      std::cout << counted(restored->tree().node_count(), "znode") << " as of " << zxid_text(reached_)
                << " would be restored; nothing was changed\n";
      print_reached();
      return;
    }
    auto mark = options_.mark;
    const inherited_repository repository(options_.place, options_.into);
    for (const auto& directory : options_.into) {
      restore_node(directory, epoch, mark);
      repository.record_in(directory);
    }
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
    if (!when_.zxid && !when_.time_ms) first_epoch(options_.mark, all_, wanted(all_, options_.name, {}));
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

  /// Sets `mark` if it is empty.
  void restore_node(const fs::path& directory, epoch_t epoch, std::string& mark) {
    std::string summary;
    const auto found = [&] {
      progress_bar bar("restoring");
      persistence::found_marked_directory(directory, epoch, [&](persistence::state_store& to) {
        const auto restored = backup::restore(store_, all_, base_, when_, &to, std::ref(bar));
        note_reached(*restored);
        persistence::begin_new_history(restored->tree(), epoch, to);
        summary = counted(restored->tree().node_count(), "znode") + " as of " + zxid_text(reached_);
        bar(1, 1);  // the last moment at which it can be interrupted
        if (mark.empty()) mark = new_mark(reached_, epoch);
        return mark;
      });
    };
    fs::path aside;
    if (options_.replace)
      aside = persistence::replace_data(directory, found);
    else
      found();
    std::cout << directory.string() << ": " << summary << ", ready for a node to start on"
              << (aside.empty() ? "" : "; its previous files are in " + aside.string()) << "\n";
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
