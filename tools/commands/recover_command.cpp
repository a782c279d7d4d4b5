/// `troupe recover`: what is left when a quorum is lost for good.

#include <algorithm>
#include <iostream>
#include <memory>
#include <set>

#include "base/hex.hpp"
#include "cluster/members/membership.hpp"
#include "persistence/directory/ensemble_mark.hpp"
#include "persistence/directory/founding.hpp"
#include "persistence/directory/new_history.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/repair/survivors.hpp"
#include "persistence/store/log_store.hpp"
#include "persistence/store/memory_store.hpp"
#include "tools/commands/backup_place.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common_options.hpp"
#include "tools/commands/progress_bar.hpp"

namespace troupe::tools {

namespace {

using persistence::survivor;
using persistence::zxid_text;

struct recover_options {
  std::vector<std::filesystem::path> data, into;
  backup_place place;
  std::string use;
  bool in_place = false;
};

/// A tree from which the new ensemble can begin. It is held in memory, because its source may be replaced.
struct recovery_choice {
  std::unique_ptr<persistence::memory_state> rows;  ///< null: this source is of no use
  zxid_t zxid = 0;
  std::string moment;
  std::string timeline;  ///< as in backup::manifest
  std::size_t znodes = 0;
  std::uint64_t sum = 0;
  epoch_t last_epoch = 0;  ///< that the source knows of, even if it is of no use

  void describe(const tree::database& tree, std::string moment_as_text) {
    zxid = tree.zxid();
    moment = std::move(moment_as_text);
    znodes = tree.node_count();
    sum = tree.sum();
  }
};

void print(const survivor& s) {
  std::cout << s.directory.string() << ": " << s.owner << "\n";
  if (s.ensemble_id != 0) std::cout << "  ensemble id " << zab::ensemble_identity{s.ensemble_id}.text() << "\n";
  if (s.has_checkpoint) std::cout << "  checkpoint as of " << zxid_text(s.checkpoint) << "\n";
  if (s.has_log) std::cout << "  log up to " << zxid_text(s.last) << ", epoch " << s.current_epoch << "\n";
  for (const auto& one : s.trouble) std::cout << "  problem: " << one << "\n";
}

/// Epochs and zxids of different ensembles say nothing about which data is newer.
void require_one_ensemble(const persistence::survivors& all) {
  const survivor* first = nullptr;
  for (const auto& one : all.list()) {
    if (one.ensemble_id == 0) continue;
    if (!first) first = &one;
    if (one.ensemble_id != first->ensemble_id)
      throw persistence::storage_error("ensemble id mismatch: " + first->directory.string() + " and " +
                                       one.directory.string() +
                                       " belong to different ensembles. Look at each with `troupe tree`, and name only "
                                       "the directories of the ensemble that you want to recover");
  }
}

void print_loss(const persistence::survivors& all) {
  const auto& best = all.newest();
  std::cout << "The newest history is that of " << best.directory.string() << ", up to " << zxid_text(best.last)
            << ".\nAny later writes that only the other nodes acknowledged are lost.\n";
  for (const auto& s : all.list())
    if (s.has_log && s.last > best.last)
      std::cout << s.directory.string() << " goes up to " << zxid_text(s.last)
                << ", in an older epoch: those transactions were never acknowledged, or are lost.\n";
}

recovery_choice choice_of_data(const recover_options& o) {
  const auto all =
      while_reading("reading the data", [&](const auto& told) { return persistence::survivors(o.data, told); });
  for (const auto& s : all.list()) print(s);
  require_one_ensemble(all);
  recovery_choice out;
  for (const auto& s : all.list())
    out.last_epoch = std::max({out.last_epoch, s.accepted_epoch, epoch_of(s.last), epoch_of(s.checkpoint)});
  try {
    print_loss(all);
    out.timeline = persistence::read_mark(all.newest().directory);
    auto rows = std::make_unique<persistence::memory_state>();
    const auto made = while_reading("rebuilding", [&](const auto& told) { return all.rebuild(*rows, told); });
    for (const auto& note : made.notes) std::cout << note << "\n";
    if (made.lost_from != 0)
      std::cout << "lost: " << zxid_text(made.lost_from)
                << " and all later transactions, because no directory has an intact copy of that transaction\n";
    out.describe(*made.tree, moment_text(made.tree->zxid(), made.time_ms));
    out.rows = std::move(rows);
    std::cout << "They hold: " << counted(out.znodes, "znode") << " as of " << out.moment << "\n";
  } catch (const persistence::storage_error& e) {
    if (!o.place.is_named()) throw;
    std::cout << "The data directories cannot be used: " << e.what() << "\n";
  }
  return out;
}

recovery_choice choice_of_repository(const recover_options& o) {
  recovery_choice out;
  if (!o.place.is_named()) {
    std::cout << "No backup repository was considered; --repository names one, which may have later transactions.\n";
    return out;
  }
  auto from = open_store(o.place, true);
  const auto known_archived = known_archived_zxid(o.place, from);
  const auto all = list_with_warnings(from);
  if (all.bases.empty()) {
    // The missing repository may be ahead of the data, so only the operator may decide to do without it.
    try {
      for (const auto& directory : o.data) require_known_repository(o.place, directory, from);
    } catch (const persistence::storage_error& e) {
      if (o.use != "data") throw persistence::storage_error(std::string(e.what()) + ", or recover with --use=data");
    }
    std::cout << "The repository has no base backup.\n";
    return out;
  }
  for (const auto& base : all.bases) out.last_epoch = std::max(out.last_epoch, last_epoch_of(all, base));
  const auto covered = backup::coverage_of(all, known_archived);
  if (const auto* gap = covered.open_gap()) std::cout << gap->text() << "\n";
  const auto& base = all.bases.back();
  out.timeline = base.timeline;
  try {
    auto rows = std::make_unique<persistence::memory_state>();
    const auto restored = while_reading("reading the backup", [&](const auto& told) {
      return backup::restore(from, all, base, {.allow_gap = true}, rows.get(), told);
    });
    rows->write(restored->tree().take_delta());
    out.describe(restored->tree(), moment_text(*restored, base));
    out.rows = std::move(rows);
    std::cout << "The repository holds: " << counted(out.znodes, "znode") << " as of " << out.moment << ", from "
              << base.source << "\n";
  } catch (const backup::damaged_file& e) {
    std::cout << "The repository cannot be used: " << e.what() << "\n";
  }
  return out;
}

/// A restore or recovery lies between the two. It has raised the zxids without adding a write, so they do not tell which has more.
bool differ_in_timeline(const recovery_choice& data, const recovery_choice& archive) {
  return data.rows && archive.rows && data.timeline != archive.timeline;
}

void print_choice(const char* name, const recovery_choice& choice, const char* other_name,
                  const recovery_choice& other) {
  if (!choice.rows) return;
  std::cout << "--use=" << name << " loses ";
  if (other.zxid > choice.zxid)
    std::cout << "the transactions after " << choice.moment << " up to " << other.moment << " that are in "
              << other_name << ", and any later ones.\n";
  else
    std::cout << "only what the lost nodes acknowledged after " << choice.moment << ".\n";
}

/// Zxids alone do not prove that a repository belongs to this ensemble, so only the operator may prefer it.
const recovery_choice& chosen(const recover_options& o, const recovery_choice& data, const recovery_choice& archive) {
  if (o.use.empty() && differ_in_timeline(data, archive))
    throw usage_error(
        "the repository is of another timeline than the data directories; choose --use=repository or --use=data");
  if (o.use.empty() && archive.zxid > data.zxid)
    throw usage_error("the repository is ahead of the data directories; choose --use=repository or --use=data");
  const auto& choice = o.use == "repository" ? archive : data;
  if (!choice.rows) throw persistence::storage_error("nothing can be recovered from that source; nothing was changed");
  return choice;
}

/// With --in-place: those of --data, except for copies inside another one, such as DIR/damaged.
std::vector<std::filesystem::path> directories_to_fill(const recover_options& o) {
  if (!o.in_place) return o.into;
  std::set<std::string> named;
  for (const auto& directory : o.data) named.insert(std::filesystem::canonical(directory).string());
  std::vector<std::filesystem::path> out;
  for (const auto& directory : named) {
    const auto contains_it = [&](const std::string& other) { return directory.starts_with(other + "/"); };
    if (std::none_of(named.begin(), named.end(), contains_it)) out.emplace_back(directory);
  }
  return out;
}

void write_choice(const recovery_choice& choice, epoch_t epoch, persistence::state_store& to, progress_bar& bar) {
  constexpr std::size_t chunk_bytes = std::size_t{1} << 20;
  const auto all_bytes = choice.rows->size_bytes();
  for (std::uint32_t index = 0; !to.install_chunk(choice.rows->read_chunk(index, chunk_bytes)); ++index)
    bar(index * chunk_bytes, all_bytes);
  persistence::begin_new_history(*to.load(), epoch, to);
  bar(0, 0);  // the last moment at which it can be interrupted
}

void found_ensemble(const recover_options& o, const recovery_choice& choice, epoch_t epoch) {
  const auto directories = directories_to_fill(o);
  for (const auto& directory : directories) {
    if (o.in_place)
      persistence::require_replaceable(directory);
    else
      persistence::require_foundable(directory);
  }
  // The mark keeps nodes of the old ensemble out until the new one has its identity. The same inputs give the same mark, so that
  // the command can be repeated on each machine. Different trees give different marks, so that such nodes never serve together.
  const auto mark = "recovered-" + zxid_text(choice.zxid) + "-" + to_hex_digits(choice.sum & 0xffffffffU, 8) +
                    "-epoch-" + std::to_string(epoch);
  const inherited_repository repository(o.place, o.data);
  for (const auto& directory : directories) {
    const auto found = [&] {
      progress_bar bar("writing");
      const auto fill = [&](persistence::state_store& to) { write_choice(choice, epoch, to, bar); };
      persistence::found_directory(directory, epoch, fill, mark, directories.size() > 1);
    };
    std::filesystem::path aside;
    if (o.in_place)
      aside = persistence::replace_data(directory, found);
    else
      found();
    repository.record_in(directory);
    std::cout << directory.string() << ", ready for a node to start on: the tree as of " << choice.moment
              << (aside.empty() ? "" : "; its previous files are in " + aside.string()) << "\n";
  }
}

int recover(recover_options& o) {
  complete(o.place);
  if (o.use == "repository" && !o.place.is_named()) throw usage_error("recover: --repository=WHERE is missing");
  if (o.data.empty() && o.place.node) o.data.push_back(o.place.node->data_dir);
  if (o.data.empty()) throw usage_error("recover: --data=DATA-DIR is missing; without any data, use `troupe restore`");
  const auto data = choice_of_data(o);
  const auto archive = choice_of_repository(o);
  if (differ_in_timeline(data, archive)) {
    std::cout
        << "A restore or recovery lies between the data directories and the repository, so each may have writes that "
           "the other lacks. Compare them with `troupe diff`. The files from before it may be in "
           "DATA-DIR/before-TIME.\n";
  } else if (o.place.is_named()) {
    print_choice("data", data, "the repository", archive);
    print_choice("repository", archive, "the data directories", data);
  }
  if (o.into.empty() && !o.in_place) {
    std::cout << "Nothing was changed. --in-place or --into=DATA-DIR writes the data for a new ensemble.\n";
    return std::cout.flush() && (data.rows || archive.rows) ? 0 : 1;
  }
  found_ensemble(o, chosen(o, data, archive),
                 std::max(data.last_epoch, archive.last_epoch) + persistence::epochs_between_histories);
  std::cout << "All sessions have ended, and their ephemeral znodes are deleted.\nGive every node the same `members`: "
               "they become the members of the new ensemble.\nStart the other nodes with empty data directories. The "
               "new ensemble gets a new id and refuses nodes that have the old data.\n";
  return std::cout.flush() ? 0 : 1;
}

}  // namespace

run_command add_recover(CLI::App& app) {
  auto options = std::make_shared<recover_options>();
  auto* command = app.add_subcommand("recover",
                                     "Recovers from the permanent loss of a quorum. Prints what the remaining data\n"
                                     "directories and the backup repository hold, and what each choice loses. Creates\n"
                                     "a new ensemble only with --in-place or --into.");
  command->add_option("--data", options->data, "the data-dir of a stopped node, intact or corrupted; repeatable")
      ->type_name("DATA-DIR")
      ->allow_extra_args(false);
  command->add_option("--into", options->into, "an empty data-dir; repeatable, for each node of the new ensemble")
      ->type_name("DATA-DIR")
      ->allow_extra_args(false);
  command
      ->add_flag("--in-place", options->in_place,
                 "writes into the directories of --data; their files move to DATA-DIR/before-TIME")
      ->excludes("--into");
  add_place_options(*command, options->place);
  command->add_option("--use", options->use, "`data` or `repository`; required if the repository is ahead")
      ->type_name("SOURCE")
      ->check(CLI::IsMember({"data", "repository"}));
  return [options] { return recover(*options); };
}

}  // namespace troupe::tools
