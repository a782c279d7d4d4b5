/// `troupe recover`: what is left when a quorum is lost for good.

#include <algorithm>
#include <iostream>
#include <memory>
#include <set>

#include "base/clock.hpp"
#include "cluster/members/membership.hpp"
#include "persistence/backup/recovery.hpp"
#include "tools/commands/backup/backup_place.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/progress_bar.hpp"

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

std::string moment_of_source(const backup::recovery_source& source) { return moment_text(source.zxid, source.time_ms); }

void print(const survivor& s) {
  std::cout << s.directory.string() << ": " << s.owner << "\n";
  if (s.ensemble_id != 0) std::cout << "  ensemble id " << zab::ensemble_identity{s.ensemble_id}.text() << "\n";
  if (s.has_checkpoint) std::cout << "  checkpoint as of " << zxid_text(s.checkpoint) << "\n";
  if (s.has_log) std::cout << "  log up to " << zxid_text(s.last) << ", epoch " << s.current_epoch << "\n";
  for (const auto& one : s.trouble) std::cout << "  problem: " << one << "\n";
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

void survey_data(const recover_options& o, backup::recovery& operation) {
  const auto all =
      while_reading("reading the data", [&](const auto& told) { return persistence::survivors(o.data, told); });
  for (const auto& s : all.list()) print(s);
  while_reading("rebuilding", [&](const auto& told) { operation.survey_data(all, told); });
  const auto& data = operation.data();
  if (!data.rows) {
    if (!o.place.is_named()) throw persistence::storage_error(data.problem);
    std::cout << "The data directories cannot be used: " << data.problem << "\n";
    return;
  }
  print_loss(all);
  for (const auto& note : data.notes) std::cout << note << "\n";
  if (data.lost_from != 0)
    std::cout << "lost: " << zxid_text(data.lost_from)
              << " and all later transactions, because no directory has an intact copy of that transaction\n";
  std::cout << "They hold: " << counted(data.znodes, "znode") << " as of " << moment_of_source(data) << "\n";
}

/// For an empty repository. On another machine its path differs from the recorded one, and it may not be mounted.
void require_no_backups_expected(const backup_place& place, const std::filesystem::path& data, backup::store& in) {
  require_known_repository(place, data, in);
  const auto name = recorded_backups(data).base_name;
  if (name.empty()) return;
  throw persistence::storage_error("it has no base backup, although " + data.string() + " remembers the backup " +
                                   name + "; check its location, and that it is mounted");
}

void survey_repository(const recover_options& o, backup::recovery& operation) {
  if (!o.place.is_named()) {
    std::cout << "No backup repository was considered; --repository names one, which may have later transactions.\n";
    return;
  }
  const auto& archive = operation.archive();
  try {
    auto from = open_store(o.place, true);
    const auto known_archived = known_archived_zxid(o.place, from);
    while_reading("reading the backup",
                  [&](const auto& told) { operation.survey_repository(from, known_archived, told); });
    if (!archive.rows && archive.problem.empty())
      for (const auto& directory : o.data) require_no_backups_expected(o.place, directory, from);
  } catch (const persistence::storage_error& e) {
    operation.note_unreadable_repository(e.what());
  }
  for (const auto& warning : archive.warnings) complain(warning);
  if (archive.open_gap) std::cout << archive.open_gap->text() << "\n";
  if (archive.rows)
    std::cout << "The repository holds: " << counted(archive.znodes, "znode") << " as of " << moment_of_source(archive)
              << ", from " << archive.taken_by << "\n";
  else if (archive.problem.empty())
    std::cout << "The repository has no base backup.\n";
  else
    std::cout << "The repository cannot be used: " << archive.problem << "\n";
}

void print_choice(const char* name, const backup::recovery_source& choice, const char* other_name,
                  const backup::recovery_source& other) {
  if (!choice.rows) return;
  std::cout << "--use=" << name << " loses ";
  if (!other.problem.empty())
    std::cout << "all transactions after " << moment_of_source(choice) << ", including any in " << other_name << ".\n";
  else if (other.zxid > choice.zxid)
    std::cout << "the transactions after " << moment_of_source(choice) << " up to " << moment_of_source(other)
              << " that are in " << other_name << ", and any later ones.\n";
  else
    std::cout << "only what the lost nodes acknowledged after " << moment_of_source(choice) << ".\n";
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

backup::recovery_plan plan_recovery(const recover_options& o, const backup::recovery& operation, std::int64_t now_ms) {
  auto choice = backup::recovery_choice::undecided;
  if (!o.use.empty()) choice = o.use == "data" ? backup::recovery_choice::data : backup::recovery_choice::repository;
  try {
    return operation.plan(choice, {directories_to_fill(o), o.in_place}, now_ms);
  } catch (const backup::invalid_request& e) {
    throw usage_error(e.what());
  }
}

void found_ensemble(const recover_options& o, const backup::recovery& operation) {
  const auto now_ms = system_clock_ms();
  const auto plan = plan_recovery(o, operation, now_ms);
  // Naming the repository of another ensemble must not make it that of the recovered ensemble.
  const inherited_repository repository(
      o.use == "data" && operation.sources_differ_in_timeline() ? backup_place{} : o.place, o.data);
  for (const auto& directory : plan.into.directories) {
    const auto aside =
        with_progress("writing", [&](const auto& told) { return backup::recovery::execute(plan, directory, told); });
    repository.record_in(directory);
    std::cout << directory.string() << ", ready for a node to start on: the tree as of "
              << moment_of_source(*plan.source)
              << (aside.empty() ? "" : "; its previous files are in " + aside.string()) << "\n";
  }
  wait_for_next_epoch(now_ms);
}

int recover(recover_options& o) {
  complete(o.place);
  if (o.use == "repository" && !o.place.is_named()) throw usage_error("recover: --repository=WHERE is missing");
  if (o.data.empty() && o.place.node) o.data.push_back(o.place.node->data_dir);
  if (o.data.empty()) throw usage_error("recover: --data=DATA-DIR is missing; without any data, use `troupe restore`");
  backup::recovery operation;
  survey_data(o, operation);
  survey_repository(o, operation);
  const auto& data = operation.data();
  const auto& archive = operation.archive();
  if (operation.sources_differ_in_timeline()) {
    std::cout
        << "The data directories and the repository are of different timelines or ensembles, so each may have writes "
           "that "
           "the other lacks. Compare them with `troupe diff`. The files from before a restore or recovery may be in "
           "DATA-DIR/before-TIME.\n";
  } else if (o.place.is_named()) {
    print_choice("data", data, "the repository", archive);
    print_choice("repository", archive, "the data directories", data);
  }
  if (o.into.empty() && !o.in_place) {
    std::cout << "Nothing was changed. --in-place or --into=DATA-DIR writes the data for a new ensemble.\n";
    return std::cout.flush() && (data.rows || archive.rows) && (archive.problem.empty() || o.use == "data") ? 0 : 1;
  }
  found_ensemble(o, operation);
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
  command
      ->add_option("--use", options->use, "`data` or `repository`; required if the repository is ahead or unreadable")
      ->type_name("SOURCE")
      ->check(CLI::IsMember({"data", "repository"}));
  return [options] { return recover(*options); };
}

}  // namespace troupe::tools
