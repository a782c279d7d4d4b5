/// `troupe recover`: what is left when a quorum is lost for good.

#include <algorithm>
#include <iostream>
#include <memory>

#include "cluster/members/membership.hpp"
#include "persistence/directory/founding.hpp"
#include "persistence/repair/survivors.hpp"
#include "persistence/store/log_store.hpp"
#include "persistence/store/memory_store.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common_options.hpp"
#include "tools/commands/progress_bar.hpp"

namespace troupe::tools {

namespace {

using persistence::survivor;
using persistence::zxid_text;

/// The new ensemble's transactions must be above all that a client has seen, also of epochs that only lost nodes knew.
constexpr epoch_t epochs_to_spare = 100;

struct recover_options {
  std::vector<std::filesystem::path> data, into;
};

void print(const survivor& s) {
  std::cout << s.directory.string() << ": " << s.owner << "\n";
  if (s.ensemble_id != 0) std::cout << "  ensemble id " << zab::ensemble_identity{s.ensemble_id}.text() << "\n";
  if (s.has_checkpoint) std::cout << "  checkpoint as of " << zxid_text(s.checkpoint) << "\n";
  if (s.has_log) std::cout << "  log up to " << zxid_text(s.last) << ", epoch " << s.current_epoch << "\n";
  for (const auto& one : s.trouble) std::cout << "  damaged: " << one << "\n";
}

void print(const persistence::survivors::result& made, const std::string& where) {
  for (const auto& note : made.notes) std::cout << note << "\n";
  if (made.lost_from != 0)
    std::cout << "lost: " << zxid_text(made.lost_from) << " and all behind it, which is whole in none of these\n";
  std::cout << where << ": " << counted(made.tree->node_count(), "znode") << " as of " << zxid_text(made.tree->zxid())
            << "\n";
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
  std::cout
      << "The newest history is that of " << best.directory.string() << ", up to " << zxid_text(best.last)
      << ".\nLost is what only nodes that are not named here had acknowledged behind that, which nobody can tell.\n";
  for (const auto& s : all.list())
    if (s.has_log && s.last > best.last)
      std::cout << s.directory.string() << " goes up to " << zxid_text(s.last)
                << ", in an older epoch: that was never acknowledged to anybody, or is lost.\n";
}

int recover(const recover_options& o) {
  const auto all =
      while_reading("reading the data", [&](const auto& told) { return persistence::survivors(o.data, told); });
  for (const auto& s : all.list()) print(s);
  require_one_ensemble(all);
  print_loss(all);
  if (o.into.empty()) {
    persistence::memory_state scratch;
    print(while_reading("rebuilding", [&](const auto& told) { return all.rebuild(scratch, told); }), "They hold");
    std::cout << "Nothing was changed. --into=DATA-DIR makes it the beginning of a new ensemble.\n";
    return std::cout.flush() ? 0 : 1;
  }
  for (const auto& directory : o.into) persistence::require_foundable(directory);
  epoch_t epoch = 0;
  for (const auto& s : all.list()) epoch = std::max(epoch, s.accepted_epoch);
  zxid_t last = 0;
  for (const auto& s : all.list()) last = std::max({last, s.last, s.checkpoint});
  // The mark keeps nodes of the old ensemble out until the new one has its identity. The same inputs give the same mark, so that
  // the command can be repeated on each machine.
  const auto mark = "recovered-" + zxid_text(last) + "-epoch-" + std::to_string(epoch + epochs_to_spare);
  for (const auto& directory : o.into) {
    persistence::survivors::result made;
    with_progress("rebuilding", [&](const auto& told) {
      persistence::found_directory(
          directory, epoch + epochs_to_spare,
          [&](persistence::state_store& to) {
            made = all.rebuild(to, told);
            told(0, 0);  // the last moment at which it can be interrupted
          },
          mark, o.into.size() > 1);
    });
    print(made, directory.string() + ", ready for a node to start on");
  }
  std::cout << "Give every node the same `members`: they become the members of the new ensemble.\nStart the other "
               "nodes with empty data directories. The new ensemble gets a new id and refuses nodes "
               "that have the old data.\n";
  return std::cout.flush() ? 0 : 1;
}

}  // namespace

run_command add_recover(CLI::App& app) {
  auto options = std::make_shared<recover_options>();
  auto* command = app.add_subcommand("recover",
                                     "For an ensemble whose majority is lost for good: says what the directories that\n"
                                     "are left hold, and makes a new ensemble of it only with --into.");
  command->add_option("--data", options->data, "the data-dir of a stopped node, whole or damaged; repeatable")
      ->type_name("DATA-DIR")
      ->required()
      ->allow_extra_args(false);
  command->add_option("--into", options->into, "an empty data-dir; repeatable, for each node of the new ensemble")
      ->type_name("DATA-DIR")
      ->allow_extra_args(false);
  return [options] { return recover(*options); };
}

}  // namespace troupe::tools
