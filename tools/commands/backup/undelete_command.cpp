/// `troupe undelete`: a subtree as it was just before its deletion, or before another transaction, into the running ensemble.

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <iostream>
#include <memory>

#include "actors/zkclient/typed_client.hpp"
#include "base/clock.hpp"
#include "base/hex.hpp"
#include "cluster/tree/path.hpp"
#include "persistence/backup/deletion_search.hpp"
#include "persistence/backup/node_log.hpp"
#include "persistence/backup/own_history.hpp"
#include "tools/commands/backup/backup_place.hpp"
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

/// The history of a running ensemble: the repository, and then the transaction log of a node on this machine.
class live_history {
 public:
  explicit live_history(const undelete_options& options)
      : options_(options),
        store_(open_store(options.place, true)),
        all_(list_known_repository(options.place, store_)) {}

  /// Returns once the history reaches `needed`. Waits for `own` too if it can arrive, because it identifies the ensemble.
  void wait_for(zxid_t needed, const backup::own_transaction& own, client& keep_alive) {
    const auto deadline_ms = steady_clock_ms() + std::int64_t{options_.wait_s} * 1000;
    const auto awaited = all_.log.empty() && options_.data.empty() ? needed : own.last;
    while (!reaches(awaited) && steady_clock_ms() < deadline_ms) {
      keep_alive.idle(std::chrono::milliseconds(500));
      all_ = store_.list();
      if (empty()) throw std::runtime_error("the repository no longer lists a base backup; check `troupe backup list`");
    }
    if (live_end_ != 0 || reaches(needed)) return;
    const auto what = "the repository ends at " + to_hex(archived()) + ", and the ensemble is at " + to_hex(needed);
    const auto advice = options_.data.empty() ? "on the machine of a node, --data=DATA-DIR reads the rest from its log"
                                              : "the transaction log in " + options_.data.string() +
                                                    " does not have the rest, so try another node's --data";
    if (!options_.allow_gap) throw backup::archive_gap(what + "; " + advice);
    complain(what);
  }

  /// A key that was lost, or backups from before encryption, must not block the use of the later backups.
  void skip_backups_without_key() {
    const auto lacks_key = [&](const backup::manifest& base) { return !store_.can_read(base); };
    const auto last = std::find_if(all_.bases.rbegin(), all_.bases.rend(), lacks_key);
    if (last == all_.bases.rend() || last == all_.bases.rbegin()) return;
    complain("the backups up to " + last->name + " are not used, because that backup needs " +
             backup::key_text(last->key));
    all_.bases.erase(all_.bases.begin(), last.base());
  }

  backup::deletion last_deletion() const {
    const backup::inherited_log inherited(all_);
    // Most deletions are recent, so the search begins at the newest base backup, and doubles its reach.
    for (std::size_t bases = 1;; bases = std::min(2 * bases, all_.bases.size())) {
      backup::deletion_search search(options_.path);
      const auto add = [&](const log_record& record) {
        if (inherited.contains(record.zxid)) search.add(record);
        return true;
      };
      backup::for_each_record(store_, all_, all_.bases[all_.bases.size() - bases].checkpoint + 1, add);
      read_node_log(add);
      if (!search.is_conclusive() && bases != all_.bases.size()) continue;
      const auto& found = search.found();
      require_no_gap_since(found ? found->first_ms - backup::deletion_search::longest_pause_ms : 0);
      if (found) return *found;
      throw std::runtime_error(options_.path + " was not deleted since " + utc_text(all_.bases.front().checkpoint_ms) +
                               ", where the repository begins; name the deleted znode itself, or a moment with --at");
    }
  }

  /// Prints the moment that was reached.
  subtree_restore subtree_at(const backup::moment& when) const {
    auto in_archive = when;
    if (live_end_ != 0 && when.zxid) in_archive.zxid = std::min(*when.zxid, archived());
    const auto base = wanted(all_, "", in_archive);
    backup::require_related_to_newest(all_, base);
    if (live_end_ != 0 && all_.end_of(base) == archived()) in_archive.allow_gap = true;
    const auto restored = with_progress("reading the backup", [&](const auto& told) {
      return backup::restore(store_, all_, base, in_archive, nullptr, told);
    });
    if (restored->tree().zxid() == archived())
      read_node_log([&](const log_record& record) {
        if (when.zxid ? record.zxid > *when.zxid : backup::time_of(record) > when.time_ms) return false;
        restored->apply(record);
        return true;
      });
    std::cout << options_.path << " as of " << moment_text(*restored, base) << ":\n";
    return {restored->tree(), options_.path};
  }

  /// Another ensemble may have started a timeline in the repository, and its deletions and data are not ours.
  /// `committed` must be more recent than the listing.
  void require_not_ahead_of(zxid_t committed) const {
    if (archived() <= committed) return;
    throw std::runtime_error("the repository ends at " + to_hex(archived()) + ", and the ensemble is only at " +
                             to_hex(committed) +
                             ": its newest backups are of another ensemble or timeline. Name this ensemble's "
                             "repository, or use `troupe restore --path` with --to-zxid");
  }

  void require_same_ensemble(const backup::own_transaction& own) const {
    using backup::log_owner;
    if (!options_.data.empty()) backup::require_backups_of(options_.data, own.last, store_, all_);
    const auto of_node = options_.data.empty() ? log_owner::unknown : backup::owner_of(options_.data, own);
    const auto of_archive = backup::owner_of(store_, all_, own);
    if (of_node == log_owner::another_ensemble || of_archive == log_owner::another_ensemble)
      throw std::runtime_error((of_node == log_owner::another_ensemble ? options_.data.string() : "the repository") +
                               " is of another ensemble or timeline than " + options_.ensemble.connection().servers +
                               "; check --server. To copy between ensembles, use `troupe restore --path`");
    if (of_node == log_owner::unknown && of_archive == log_owner::unknown)
      complain("cannot confirm that the repository belongs to the ensemble at " +
               options_.ensemble.connection().servers +
               "; on the machine of a running node, --data=DATA-DIR checks that");
  }

  bool empty() const { return all_.bases.empty(); }

 private:
  zxid_t archived() const { return empty() ? 0 : all_.end_of(all_.bases.back()); }

  bool reaches(zxid_t zxid) { return archived() >= zxid || node_log_reaches(zxid); }

  bool node_log_reaches(zxid_t zxid) {
    if (options_.data.empty()) return false;
    zxid_t last = 0;
    backup::node_log log(options_.data);
    if (log.is_replaced()) return false;
    log.read(archived(), zxid, [&](const log_record& record) {
      last = record.zxid;
      return true;
    });
    live_end_ = last == zxid ? zxid : 0;
    return live_end_ != 0;
  }

  void read_node_log(const std::function<bool(const log_record&)>& f) const {
    if (live_end_ != 0 && !backup::node_log(options_.data).read(archived(), live_end_, f))
      throw std::runtime_error(options_.data.string() + ": its transaction log was trimmed meanwhile; try again");
  }

  /// A gap could hide a later deletion, or the beginning of the one that was found.
  void require_no_gap_since(std::int64_t time_ms) const {
    const auto covered = backup::coverage_of(all_);
    for (std::size_t i = 0; i < covered.ranges.size(); ++i) {
      const auto* gap = covered.gap_after(covered.ranges[i].last);
      if (gap == nullptr || gap->new_timeline) continue;
      if (gap->resumes == 0 ? live_end_ != 0 : covered.ranges[i + 1].first_ms < time_ms) continue;
      const auto what = gap->text() + "; a deletion of " + options_.path + " may lie in the gap";
      if (!options_.allow_gap) throw backup::archive_gap(what);
      complain(what);
    }
  }

  const undelete_options& options_;
  backup::store store_;
  backup::contents all_;
  zxid_t live_end_ = 0;  ///< 0: the node's log is not used
};

zxid_t committed_zxid(client& of) {
  zkclient::typed_client(of).sync("/", [](zk::err error) {
    if (error != zk::err::ok) throw std::runtime_error("the ensemble refuses sync: " + text_of(error));
  });
  of.wait();
  return of.session().last_zxid;
}

/// A multi with one check changes nothing, but it is logged, even for a local session.
backup::own_transaction log_own_transaction(client& ensemble) {
  const auto after = ensemble.session().last_zxid;
  constexpr std::int32_t any_version = -1;
  bool logged = false;
  zkclient::typed_client(ensemble).check("/zookeeper/config", any_version,
                                         [&](zk::err error) { logged = error == zk::err::ok; });
  ensemble.wait();
  return {ensemble.session().id, after, logged ? ensemble.session().last_zxid : after};
}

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

void print_left_out(const backup::deletion& found, const subtree_restore& earlier) {
  if (found.unlisted_deletes != 0)
    std::cout << "! " << found.unlisted_deletes << " older deletes were not examined; `troupe log --path` lists them\n";
  for (const auto& znode : found.deletes)
    if (!earlier.contains(znode.path))
      std::cout << "! " << znode.path << " is not restored: it was ephemeral or absent at that moment; deleted at "
                << to_hex(znode.zxid) << "\n";
}

void require_no_name_conflict(const undelete_options& o, const std::vector<std::string>& conflicts) {
  if (o.overwrite || o.remove) return;
  if (conflicts.empty()) return;
  for (const auto& path : conflicts)
    std::cout << "! " << path << " was created again, with other data or another ACL\n";
  throw std::runtime_error(o.path + ": " + std::to_string(conflicts.size()) +
                           " newer znodes would be overwritten, such as " + conflicts.front() +
                           "; nothing was changed. Move them away, or replace them with --overwrite");
}

subtree_restore find_earlier_subtree(const undelete_options& o) {
  auto when = moment_before(o);
  live_history history(o);
  if (history.empty()) throw usage_error("undelete: the repository has no base backup yet");
  backup::own_transaction own;
  {
    client ensemble(o.ensemble.connection());
    const auto committed = committed_zxid(ensemble);
    history.require_not_ahead_of(committed);
    if (when.zxid && *when.zxid >= committed)
      throw usage_error("undelete: --at=" + o.at + " is in the future: the ensemble is at " + to_hex(committed));
    own = log_own_transaction(ensemble);
    while_showing("waiting for the log archive",
                  [&] { history.wait_for(when.zxid ? *when.zxid + 1 : committed, own, ensemble); });
    // The wait also ends if another timeline appears in the repository.
    history.require_not_ahead_of(committed_zxid(ensemble));
  }
  history.skip_backups_without_key();
  history.require_same_ensemble(own);
  if (o.at.empty()) {
    const auto found = while_showing("searching the log", [&] { return history.last_deletion(); });
    std::cout << o.path << " was deleted by session " << to_hex(found.session) << " at "
              << moment_text(found.last, found.last_ms)
              << (found.first == found.last ? "" : ", beginning with " + moment_text(found.first, found.first_ms))
              << "\n";
    when.zxid = found.first - 1;
    auto earlier = history.subtree_at(when);
    print_left_out(found, earlier);
    return earlier;
  }
  return history.subtree_at(when);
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
  const auto earlier = find_earlier_subtree(o);
  if (earlier.empty() && !o.remove)
    throw std::runtime_error(o.path + " did not exist then, or was ephemeral; --delete removes what was created since");
  if (o.at.empty() && earlier.is_emptied_container())
    throw std::runtime_error(
        o.path + " was an empty container then, which the server would remove again; name an earlier moment with --at");
  const auto server = o.ensemble.connection();
  const auto plan = plan_on(server, earlier.request(o.remove));
  print_changes(plan);
  require_no_name_conflict(o, plan.name_conflicts(earlier.zxid()));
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
