#include "persistence/backup/worker/listing_check.hpp"

#include <algorithm>

#include "persistence/backup/ownership/repository_id.hpp"

namespace troupe::backup {

bool listing_check::step(task_host& host) {
  auto& repository = host.repository();
  result_.found = request_.admitted && is_unchanged(repository) ? finding::unchanged : seek_admission(host);
  if (result_.found == finding::unchanged) require_working_operations(host);
  if (request_.may_write &&
      (result_.found == finding::admitted || (result_.found == finding::unchanged && request_.thorough)))
    result_.protection = repository.test_protection();
  try {
    if (result_.listing.has_test_record) result_.last_test = repository.read_test_record();
  } catch (const persistence::storage_error& e) {
    log(severity::warning, e.what());  // The next restore test writes the file anew.
  }
  return true;
}

contents listing_check::list(store& repository) const {
  return request_.last_upload.empty() ? repository.list() : repository.list_with(request_.last_upload);
}

bool listing_check::is_unchanged(store& repository) {
  const auto& known = request_.known;
  if (request_.thorough) repository.forget_manifests();
  result_.listing = list(repository);
  const auto& all = result_.listing;
  if (!all.has_id || all.bases.empty() || all.bases.back().name != known.base_name) return false;
  if (request_.thorough) require_repository_id(repository, known.repository_id);
  if (node_log(request_.node).lineage_at(request_.committed).history.id != request_.admitted->history.id) return false;
  const auto end = all.end_of(all.bases.back());
  return end == known.archived && end >= known.log_end && !open_gap_in(all);
}

/// Nothing is written to a repository before it has passed every check.
listing_check::finding listing_check::seek_admission(task_host& host) {
  auto& repository = host.repository();
  const auto& known = request_.known;
  auto& all = result_.listing;
  repository.forget_manifests();
  all = list(repository);
  const auto id = read_repository_id(repository);
  // The file system may have been mounted or unmounted since the listing.
  if (all.has_id != id.has_value()) all = repository.list();
  const auto known_id = known.location == request_.location ? known.repository_id : 0;
  if (known_id != 0 && !known.base_name.empty() &&
      std::ranges::count(all.every_base(), known.base_name, &manifest::name) == 0)
    all = repository.list_with(known.base_name + ".json");
  if (known_id != 0) require_presence(all, id, known_id, known.base_name);
  if (!all.is_repository) refuse_non_repository();
  if (request_.may_write)
    for (const auto& problem : all.problems) log(severity::warning, problem);

  if (node_log(request_.node).is_replaced()) return finding::must_wait;
  result_.admitted = admit(repository, all, id, {request_.node, request_.committed, known});
  auto& admitted = result_.admitted;
  if ((request_.may_write || needs_lease(admitted)) && !lease_has_expired(host)) return finding::must_wait;
  // The files after a gap can only be compared with a node that has got as far.
  if (request_.may_write) admitted.must_reach = std::max(admitted.must_reach, admitted.archived);
  if (request_.committed < admitted.must_reach) return finding::node_lags;

  const auto after_previous = all.bases.empty() ? "" : " after " + all.bases.back().name;
  all = all.of_series(admitted.series);
  for (const auto& corrupted : result_.admitted.corrupted) std::erase(all.log, corrupted.piece);
  result_.can_read_newest = !all.bases.empty() && repository.can_read(all.bases.back());
  result_.key_id = repository.key_id();
  result_.repository_id = id.value_or(known_id);
  if (!request_.may_write) return finding::admitted;
  require_working_operations(host);
  repair(repository);
  if (result_.repository_id == 0) result_.repository_id = host.new_repository_id();
  if (!id) write_repository_id(repository, result_.repository_id);
  result_.lease_token = known.lease_token != 0 ? known.lease_token : host.new_repository_id();
  if (admitted.is_fork)
    log(severity::warning,
        "this ensemble was rolled back or cloned, and lacks archived transactions: its backups start a new timeline" +
            after_previous);
  else if (admitted.new_timeline)
    log(severity::info, "this ensemble was restored or recovered: its backups start a new timeline" + after_previous);
  return finding::admitted;
}

bool listing_check::lease_has_expired(task_host& host) {
  const auto claim = claim_of(result_.admitted, result_.listing, request_.addresses);
  const auto lease = check_foreign_lease(host.repository(), claim, request_.known, host.now_ms());
  result_.rival = lease.rival;
  follows_other_holder_ = lease.exists;
  lease.require_no_other_owner();
  if (lease.remaining_ms != 0 && request_.may_write && lease.rival != request_.known.rival)
    log(severity::info, "waiting " + std::to_string(lease.remaining_ms / 1000 + 1) +
                            " s for the previous ensemble's lease on the repository to expire");
  return lease.remaining_ms == 0;
}

void listing_check::require_working_operations(task_host& host) {
  if (!request_.may_write || !request_.tests_operations) return;
  auto& file = result_.test_file;
  file = request_.test_file.empty() ? operation_test_file(host.now_ms(), host.new_repository_id()) : request_.test_file;
  const auto& verdict = result_.operations.emplace(test_operations(host.repository(), file, host.now_ms()));
  // A full repository accepts no file, and only the pruning after this check can make room. Other writes fail by themselves.
  if (verdict.faulty == operation::write) return;
  // A lease that cannot be renewed expires although its holder runs.
  const bool lease_proves_nothing = follows_other_holder_ && verdict.faulty == operation::overwrite;
  if (verdict.prevents_backups() || lease_proves_nothing)
    throw backup_error(problem_kind::faulty_operation, verdict.text());
}

void listing_check::repair(store& repository) {
  for (const auto& [file, problem] : result_.admitted.corrupted) {
    log(severity::warning, problem + "; it is written again");
    if (result_.listing.corrupted.erase(file.name()) != 0) repository.mark_corrupted(file.name(), false);
    repository.remove(file);
  }
  for (const auto& base : result_.listing.bases)
    if (!base.key.empty() && !repository.can_read(base))
      log(severity::warning,
          "the backup " + base.name + " cannot be restored until the key " + base.key + " is added to the key file");
}

std::optional<gap> open_gap_in(const contents& all) {
  contents newest;
  newest.bases = {all.bases.back()};
  newest.log = all.log;
  const auto gaps = coverage_of(newest).gaps;
  return gaps.empty() ? std::nullopt : std::optional(gaps.back());
}

namespace {

/// The name of a log file has no time, so the end of a range is dated only if the earlier state knew that transaction.
std::int64_t end_time_of(const restorable_range& range, const archive_state& earlier) {
  if (range.last_ms != 0) return range.last_ms;
  if (range.last == earlier.archived) return earlier.archived_ms;
  const auto& known = earlier.catalog.ranges;
  const auto same = std::find_if(known.begin(), known.end(), [&](const auto& one) { return one.last == range.last; });
  return same != known.end() ? same->last_ms : 0;
}

}  // namespace

catalog catalog_of(const contents& all, const coverage& covered, const archive_state& earlier) {
  catalog result;
  result.bases.reserve(all.bases.size());
  for (const auto& base : all.bases) result.bases.push_back({base.taken_ms, base.last, base.bytes});
  result.ranges.reserve(covered.ranges.size());
  for (const auto& range : covered.ranges) {
    auto ending = catalog::ending::none;
    if (const auto* next = covered.gap_after(range.last))
      ending = next->new_timeline ? catalog::ending::new_timeline : catalog::ending::gap;
    result.ranges.push_back({range.first, range.last, range.first_ms, end_time_of(range, earlier), ending});
  }
  result.tests = earlier.catalog.tests;
  result.trim();
  return result;
}

}  // namespace troupe::backup
