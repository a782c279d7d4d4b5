/// `troupe backup now|list|verify|prune`.

#include <iostream>
#include <memory>
#include <thread>

#include "actors/backup/backup_service.hpp"
#include "base/clock.hpp"
#include "persistence/backup/manual_backup.hpp"
#include "persistence/backup/plan.hpp"
#include "persistence/backup/repository_id.hpp"
#include "persistence/backup/restoring.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/store/file_io.hpp"
#include "tools/commands/backup/backup_place.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/progress_bar.hpp"
#include "tools/commands/node/ensemble_directory.hpp"

namespace troupe::tools {

using persistence::zxid_text;

namespace {

constexpr std::int64_t commit_point_timeout_ms = 3000;
constexpr std::int64_t ms_per_day = std::int64_t{24} * 60 * 60 * 1000;

struct backup_options {
  backup_place place;
  std::filesystem::path data;
  std::string name;
  std::size_t keep = 0;
  std::int64_t keep_days = 0;
  bool take_over = false;
  bool new_key = false;
};

std::string described(const backup::manifest& m, zxid_t end) {
  return m.name + " " + utc_text(m.taken_ms) + " " + m.source + ", " + zxid_text(m.checkpoint) + " to " +
         zxid_text(end) + ", " + std::to_string(m.bytes) + " bytes" + (m.key.empty() ? "" : ", key " + m.key);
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
  std::optional<std::int64_t> deadline_ms;
  const auto wait = [&] {
    if (!deadline_ms) deadline_ms = steady_clock_ms() + commit_point_timeout_ms;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    return steady_clock_ms() < *deadline_ms;
  };
  const backup::write_request request{
      .node = data, .recorded = recorded_backups(data), .take_over = o.take_over, .new_key = o.new_key};
  backup::manual_backup operation(to, request, system_clock_ms(), wait);
  const auto& plan = operation.plan();
  const auto m = with_progress("backup", [&](const auto& told) { return operation.execute(system_clock_ms(), told); });
  if (m.last < plan.logged)
    complain("the transactions after " + zxid_text(m.last) + " up to " + zxid_text(plan.logged) +
             " are left out, because this node does not know that they are committed; back up a node that serves");
  if (!plan.admitted.proven && !o.take_over)
    complain("the earlier backups in this repository have no history id; check that they are of this ensemble");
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
  const auto all = list_known_repository(o.place, from, true);
  for (const auto& m : all.bases) std::cout << described(m, all.end_of(m)) << "\n";
  const auto proof = from.last_proof();
  if (proof)
    std::cout << "last verified " << utc_text(proof->proven_ms) << ": " << proof->name << " up to "
              << zxid_text(proof->last) << "\n";
  print_coverage(from, all, backup::coverage_of(all, known_archived));
  if (all.bases.empty()) complain("the repository has no base backup: nothing can be restored");
  return std::cout.flush() && all.unreadable.empty() ? 0 : 1;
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
  const auto all = list_known_repository(o.place, from, !o.name.empty());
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
                "claims a repository that has refused this ensemble, for example as a restore drill; stop\n"
                "the previous ensemble first");
  now->add_flag("--new-key", options->new_key, "encrypts with the given key although the repository's key is lost");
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
