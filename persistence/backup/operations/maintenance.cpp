#include "persistence/backup/operations/maintenance.hpp"

#include <algorithm>
#include <format>

#include "base/text.hpp"
#include "persistence/backup/operations/new_timeline.hpp"
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/backup/repository/read_back.hpp"

namespace troupe::backup {

namespace {

/// `aws s3 ls` and `rclone lsf` fail on a place without files, and the exit code does not tell that from an outage. After a
/// successful `put` the place is not empty, so a second failure is a real one.
void make_listable(store& place) try { place.file_names(); } catch (const unreadable_file& listing) {
  try {
    place.put_text(last_file_name, last_file_text);
  } catch (const unreadable_file& upload) {
    throw unreadable_file(std::format("{}; {}", listing.what(), upload.what()));
  }
}

}  // namespace

void require_intact_survivor(const store& repository, const contents& all, const retention_plan& plan) {
  std::string problem;
  for (auto base = all.bases.rbegin(); base != all.bases.rend(); ++base) {
    if (!std::ranges::contains(plan.with_log, base->name, &manifest::name)) continue;
    try {
      return repository.open(*base).check_sum(*base, no_progress);
    } catch (const corrupted_file&) {
      append_item(problem, ", ", base->name);
    } catch (const unreadable_file& e) {
      if (e.kind() == problem_kind::key_mismatch) return;  // Pruning needs no key.
      throw;
    }
  }
  throw corrupted_file("every backup that would be retained is corrupted: " + problem +
                       ". Nothing was removed; run `troupe backup verify --all`, and take a new backup");
}

retention override_retention(retention configured, std::size_t keep, std::optional<std::int64_t> younger_than_ms) {
  if (keep != 0) {
    configured.keep = keep;
    configured.period_ms = 0;  // the operator means exactly this many
  }
  if (younger_than_ms) configured.younger_than_ms = *younger_than_ms;
  if (configured.keep == 0)
    throw invalid_request("backup prune: --keep=N is missing; give the number of base backups to retain");
  return configured;
}

retention_plan prune_repository(environment& env, const retention& rule, bool dry_run,
                                const std::filesystem::path& data) {
  const auto all = list_own_head(env, data);
  auto plan = plan_retention(all, rule, env.now_ms());
  if (!plan.expired.empty() || (rule.keep_log != 0 && !plan.unneeded_log.empty()))
    require_intact_survivor(env.repository(), all, plan);
  if (!dry_run) plan.expired = env.repository().prune(rule, env.now_ms(), all.series);
  return plan;
}

void retire_timeline(environment& env, const std::string& name, const std::filesystem::path& data) {
  const auto all = env.repository().list_readable();
  const auto heads = heads_of(all.timelines);
  const auto name_of_head = [&](series_id head) { return timeline_name_of(all, head); };
  const auto found = std::ranges::find(heads, name, name_of_head);
  if (found == heads.end())
    throw invalid_request(std::format("the repository has no current timeline '{}'; it has {}", name,
                                      heads.empty() ? "none" : joined(heads, ", ", name_of_head)));
  const auto own = recorded_series(env, data);
  if (heads.size() == 1) {
    // A clone has passed for the successor of this node's ensemble.
    if (!own || own == *found || !all.timelines.contains(*own) || !all.timelines.at(*own).has_manifest)
      throw invalid_request(name +
                            " is the only current timeline. To make another one current, give the --config-file of a "
                            "node that has written that one");
    env.repository().remove_file(retirement_name(*own));
  }
  if (own == *found)
    env.warn(name + " is the timeline of this node, and becomes current again while its backups go on");
  env.repository().retire(*found, all.timelines.at(*found).as_of_now());
}

std::string pin_backup(environment& env, const std::string& name, const std::filesystem::path& data) {
  auto& repository = env.repository();
  const auto all = name.empty() ? list_own_head(env, data) : repository.list_readable();
  auto wanted = name.empty() && !all.bases.empty() ? all.bases.back().name : name;
  if (!std::ranges::contains(all.every_base(), wanted, &manifest::name))
    throw invalid_request(std::format("there is no backup{} in the repository; `troupe backup list` prints the names",
                                      name.empty() ? "" : " '" + name + "'"));
  repository.set_pinned(wanted, true);
  if (repository.has(wanted + ".json")) return wanted;
  repository.set_pinned(wanted, false);
  throw invalid_request(std::format("retention has just removed the backup {}; pin a later one", wanted));
}

void unpin_backup(store& repository, const std::string& name) {
  if (!repository.list_readable().pinned.contains(name))
    throw invalid_request(std::format("the backup '{}' is not pinned; `troupe backup list` shows which are", name));
  repository.set_pinned(name, false);
}

std::uint64_t initialize_repository(store& place, std::uint64_t new_id) {
  make_listable(place);
  // A listing that lags or is cut short must not lead to a second id.
  place.file_names_with(repository_id_name);
  if (const auto id = read_repository_id(place)) return *id;
  write_repository_id(place, new_id);
  if (!std::ranges::contains(place.file_names_with(repository_id_name), repository_id_name))
    refuse_upload(repository_id_name);
  return new_id;
}

}  // namespace troupe::backup
