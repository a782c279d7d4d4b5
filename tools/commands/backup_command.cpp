/// `troupe backup now|list|verify|prune`.

#include <iostream>
#include <limits>
#include <memory>

#include "actors/backup/backup_service.hpp"
#include "base/clock.hpp"
#include "persistence/backup/lease.hpp"
#include "persistence/backup/plan.hpp"
#include "persistence/backup/repository_id.hpp"
#include "persistence/backup/restoring.hpp"
#include "persistence/backup/taking.hpp"
#include "persistence/directory/founding.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/store/file_io.hpp"
#include "tools/commands/backup_place.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common_options.hpp"
#include "tools/commands/ensemble_directory.hpp"
#include "tools/commands/probe.hpp"
#include "tools/commands/progress_bar.hpp"

namespace troupe::tools {

using persistence::zxid_text;

namespace {

constexpr int probe_patience_ms = 1000;
constexpr std::int64_t ms_per_day = std::int64_t{24} * 60 * 60 * 1000;

struct backup_options {
  backup_place place;
  std::filesystem::path data;
  std::string name;
  std::size_t keep = 0;
  std::int64_t keep_days = 0;
  bool take_over = false;
};

std::string described(const backup::manifest& m, zxid_t end) {
  return m.name + " " + utc_text(m.taken_ms) + " " + m.source + ", " + zxid_text(m.checkpoint) + " to " +
         zxid_text(end) + ", " + std::to_string(m.bytes) + " bytes" + (m.key.empty() ? "" : ", key " + m.key);
}

/// Most ensembles have the same name, and all begin with the same zxids. A restore would pass over a backup of another history, or
/// apply the wrong log to it. `last`: the last transaction of the new backup.
void require_same_history(const std::filesystem::path& data, zxid_t last, const backup::contents& all) {
  backup::node_log log(data);
  const auto own_end = log.record_at(last);
  for (const auto& base : all.bases) {
    const auto ours = base.records != 0 && base.last <= last ? log.record_at(base.last) : std::nullopt;
    const bool differs = ours && backup::time_of(*ours) != base.last_ms;
    const bool went_back = last < base.last && own_end && backup::time_of(*own_end) > base.taken_ms;
    if (differs || went_back)
      throw persistence::storage_error("the backup " + base.name + " is of another ensemble than " + data.string() +
                                       "; give each ensemble its own repository");
  }
}

/// A restore drill may run the same cron job as the ensemble whose backup it has restored.
void require_previous_ensemble_stopped(const backup::store& in, const std::filesystem::path& data, bool take_over) {
  const auto lease = backup::check_foreign_lease(in, data, system_clock_ms(), false);
  if (!take_over) lease.require_not_renewed();
  if (lease.remaining_ms == 0) return;
  throw persistence::storage_error("another ensemble holds the lease on the repository for " +
                                   std::to_string(lease.remaining_ms / 1000 + 1) +
                                   " s more. Name another repository, or stop that ensemble and retry when its lease "
                                   "(lease.json) has expired");
}

int take_now(backup_options& o) {
  const auto data = o.data.empty() && o.place.node ? o.place.node->data_dir : o.data;
  if (data.empty())
    throw usage_error("backup now: --data=DATA-DIR is missing; name the data directory of a running or stopped node");
  persistence::require_data(data);
  std::error_code ec;
  if (!o.place.config.to.empty() && !o.place.config.in_s3()) std::filesystem::create_directories(o.place.config.to, ec);
  if (ec) persistence::fail_file(o.place.config.to, "create", ec.value());
  auto to = open_store(o.place);
  require_known_repository(o.place, data, to);
  const auto all = to.list();
  // A restored directory that no node has started on may be a trial, which must not take the repository over.
  const bool starts_timeline = backup::needs_new_timeline(data, all.bases) && !persistence::belongs_to_nobody(data);
  if (!all.bases.empty() && !starts_timeline) backup::require_same_ensemble(data, all.bases.back());
  if (starts_timeline) require_previous_ensemble_stopped(to, data, o.take_over);
  // What the node has on disk may be ahead of what the ensemble has committed, by some milliseconds.
  auto committed = std::numeric_limits<zxid_t>::max();
  const auto report = o.place.node ? probe(*o.place.node, probe_patience_ms) : std::nullopt;
  if (report) committed = report->zxid;
  const auto ends_at = [&](zxid_t last) { require_same_history(data, last, all); };
  const auto m = with_progress(
      "backup", [&](const auto& told) { return to.take(data, committed, system_clock_ms(), told, ends_at); });
  std::cout << described(m, m.last) << "\n";
  return 0;
}

void print_coverage(const backup::store& from, const backup::contents& all, const backup::coverage& covered) {
  for (const auto& range : covered.ranges) {
    std::string end = "an unknown time";
    try {
      end = utc_text(backup::end_time_ms(from, all, range));
    } catch (const persistence::storage_error& e) {
      complain(e.what());
    }
    std::cout << "restorable from " << utc_text(range.first_ms) << " until " << end << " (" << zxid_text(range.first)
              << ".." << zxid_text(range.last) << ")\n";
    if (const auto* gap = covered.gap_after(range.last)) std::cout << gap->text() << "\n";
  }
}

int list(const backup_options& o) {
  auto from = open_store(o.place, true);
  const auto known_archived = known_archived_zxid(o.place, from);
  const auto all = list_known_repository(o.place, from);
  for (const auto& m : all.bases) std::cout << described(m, all.end_of(m)) << "\n";
  const auto proof = from.last_proof();
  if (proof)
    std::cout << "last verified " << utc_text(proof->proven_ms) << ": " << proof->name << " up to "
              << zxid_text(proof->last) << "\n";
  print_coverage(from, all, backup::coverage_of(all, known_archived));
  if (all.bases.empty()) complain("the repository has no base backup: nothing can be restored");
  return std::cout.flush() ? 0 : 1;
}

/// Otherwise the ensemble would report healthy backups until its next scheduled restore test.
void request_restore_test(backup::store& in) {
  try {
    auto proof = in.last_proof();
    if (!proof) return;  // a test is due anyway
    proof->failed_ms = system_clock_ms();
    in.keep_proof(*proof);
  } catch (const persistence::storage_error& e) {
    complain(std::string("the failure is not recorded in the repository: ") + e.what());
  }
}

backup::verdict run_restore_test(backup::store& from, const backup::contents& all, const backup::manifest& m) {
  try {
    return with_progress("verifying", [&](const auto& told) { return backup::verify(from, all, m, told); });
  } catch (const std::exception&) {
    if (m.name == all.bases.back().name && !was_told_to_stop()) request_restore_test(from);
    throw;
  }
}

int verify(const backup_options& o) {
  auto from = open_store(o.place, true);
  const auto known_archived = known_archived_zxid(o.place, from);
  const auto all = list_known_repository(o.place, from);
  const auto m = wanted(all, o.name, {});
  for (const auto& gap : backup::coverage_of(all, known_archived).gaps) {
    if (!gap.cuts_off_log() && (gap.new_timeline || all.log.empty())) continue;
    if (gap.after == all.end_of(m) && gap.cuts_off_log())
      throw backup::archive_gap(gap.text() + "; put the missing files back, or take a new base backup");
    complain(gap.text());
  }
  const auto found = run_restore_test(from, all, m);
  if (!found.problem.empty()) complain(found.problem);
  std::cout << m.name << " is intact up to " << zxid_text(found.last) << ": " << counted(found.znodes, "znode") << ", "
            << counted(found.sessions, "session")
            << (found.compared_with.empty() ? "" : "; " + found.compared_with + " leads to the same tree") << "\n";
  try {
    // The age of the proof stands for the newest.
    if (m.name == all.bases.back().name) from.keep_proof({system_clock_ms(), m.name, found.last});
  } catch (const persistence::storage_error& e) {
    complain(std::string("the restore test is not recorded in the repository: ") + e.what());
  }
  return 0;
}

int prune(const backup_options& o) {
  const auto& c = o.place.config;
  const auto keep = o.keep != 0 ? o.keep : o.place.source.empty() ? 0 : c.keep;
  if (keep == 0) throw usage_error("backup prune: --keep=N is missing; give the number of base backups to retain");
  const auto younger = o.keep_days != 0 ? o.keep_days * ms_per_day : c.keep_for_ms;
  const backup::policy when{.every_ms = c.every_ms, .every_transactions = c.every_transactions};
  const auto period_ms = o.keep != 0 ? 0 : when.period_ms();
  auto in = open_store(o.place);
  for (const auto& m : in.prune(keep, younger, system_clock_ms(), period_ms)) std::cout << "removed " << m.name << "\n";
  return 0;
}

int init_repository(const backup_options& o) {
  auto repository = open_store(o.place);
  auto id = backup::read_repository_id(repository);
  const bool existed = id.has_value();
  if (!existed) {
    id = backup::new_repository_id();
    backup::write_repository_id(repository, *id);
  }
  std::cout << "repository " << backup::repository_id_text(*id) << (existed ? " exists already\n" : " created\n");
  return std::cout.flush() ? 0 : 1;
}

/// Hidden from the help, because only a node runs it.
CLI::App* add_service(CLI::App& app, backup_service::options& to) {
  auto* command = app.add_subcommand("serve", "Runs the backup process of a node.");
  command->group("");
  command->add_option("--data", to.data)->required();
  command->add_option("--memory", to.memory_bytes);
  command->add_option("--reserve", to.reserve_bytes);
  command
      ->add_option_function<std::string>("--backup", [&to](const std::string& map) { to.config = parse_backup(map); })
      ->required();
  return command;
}

}  // namespace

run_command add_backup(CLI::App& app) {
  auto options = std::make_shared<backup_options>();
  auto service = std::make_shared<backup_service::options>();
  auto* command = app.add_subcommand("backup", "Takes, lists, verifies and prunes backups.");
  command->require_subcommand(1);
  const auto add = [&](const char* name, const char* says) {
    auto* one = command->add_subcommand(name, says);
    add_place_options(*one, options->place, "--to");
    return one;
  };
  auto* now = add("now", "Takes a base backup of a running or stopped node.");
  now->add_option("--data", options->data, "the data-dir of a node, on this machine")->type_name("DATA-DIR");
  now->add_flag("--take-over", options->take_over,
                "starts the timeline of a restored ensemble that was refused as a restore drill; stop the\n"
                "original ensemble first");
  auto* listing = add("list", "Prints the base backups, the time ranges that can be restored, and the gaps.");
  auto* verifying = add("verify", "Runs a restore test: loads a base backup and its archived log into memory.");
  verifying->add_option("name", options->name, "the base backup, as `troupe backup list` prints it (the newest)");
  auto* pruning = add("prune", "Removes old base backups, and the archived log that only they need.");
  pruning->add_option("--keep", options->keep, "the number of newest base backups to retain")
      ->type_name("N")
      ->check(CLI::Range(1, 1'000'000));
  pruning->add_option("--keep-days", options->keep_days, "also retains the base backups that are younger than this")
      ->type_name("DAYS");
  auto* initializing = add("init", "Starts a new repository in the place of one that is lost for good.");
  auto* serving = add_service(*command, *service);
  return [=] {
    if (*serving) backup_service::run(*service);
    complete(options->place);
    if (*now) return take_now(*options);
    if (*initializing) return init_repository(*options);
    if (*listing) return list(*options);
    return *verifying ? verify(*options) : prune(*options);
  };
}

}  // namespace troupe::tools
