#include "persistence/backup/worker/listing_check.hpp"

#include <algorithm>
#include <utility>

#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/ownership/timelines.hpp"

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

bool listing_check::is_unchanged(store& repository) {
  const auto& known = request_.known;
  if (request_.thorough) repository.forget_manifests();
  result_.listing = request_.last_upload.empty() ? repository.list(series_of(known.base_name))
                                                 : repository.list_with(request_.last_upload);
  const auto& all = result_.listing;
  if (!all.has_id || all.bases.empty() || all.bases.back().name != known.base_name) return false;
  // The other head may be one that this ensemble succeeds.
  const auto other = other_head_of(all);
  if (!other.empty() && (request_.thorough || other != known.other_head)) return false;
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
  all = request_.last_upload.empty() ? repository.list_readable() : repository.list_with(request_.last_upload);
  const auto id = read_repository_id(repository);
  // The file system may have been mounted or unmounted since the listing.
  if (all.has_id != id.has_value()) all = repository.list_readable();
  const auto known_id = known.location == request_.location ? known.repository_id : 0;
  if (known_id != 0 && !known.base_name.empty() &&
      std::ranges::count(all.every_base(), known.base_name, &manifest::name) == 0)
    all = repository.list_with(known.base_name + ".json");
  if (known_id != 0) require_presence(all, id, known_id, known.base_name);
  if (!all.is_repository) refuse_non_repository();
  if (request_.may_write)
    for (const auto& problem : all.problems) log(severity::warning, problem);

  if (node_log(request_.node).is_replaced()) return finding::must_wait;
  result_.repository_id = id.value_or(known_id);
  const auto found = enter_timeline(host, id, true);
  if (found != finding::admitted) return found;
  all = all.of_series(result_.admitted.series);
  for (const auto& corrupted : result_.admitted.corrupted) std::erase(all.log, corrupted.piece);
  result_.can_read_newest = !all.bases.empty() && repository.can_read(all.bases.back());
  result_.key_id = repository.key_id();
  if (request_.may_write) repair(repository);
  return found;
}

listing_check::finding listing_check::enter_timeline(task_host& host, std::optional<std::uint64_t> id, bool may_adopt) {
  auto& repository = host.repository();
  auto& admitted = result_.admitted;
  admitted = admit(repository, result_.listing, id,
                   {request_.node, request_.committed, request_.known, request_.addresses, host.new_repository_id(),
                    !request_.may_write, false, may_adopt});
  if (request_.committed < admitted.must_reach) return finding::node_lags;
  if (!request_.may_write) return admitted.new_timeline ? finding::must_wait : finding::admitted;
  if (!result_.operations) require_working_operations(host);
  if (result_.repository_id == 0) result_.repository_id = host.new_repository_id();
  if (!id) write_repository_id(repository, result_.repository_id);
  const lease_renewal::request lease{request_.node,     0, admitted.token, admitted.series, request_.lease_ms,
                                     request_.addresses};
  if (admitted.adopts && request_.lease_ms != 0 && !claim_lease(host, lease)) return enter_timeline(host, id, false);
  if (admitted.new_timeline) {
    // The lease is the first file of the timeline, because another worker may adopt a timeline that has none.
    if (!admitted.adopts && request_.lease_ms != 0) write_lease(host, lease);
    if (admitted.series != 0 && admitted.token != request_.known.lease_token)
      log(severity::info, "the backups start a new timeline, as they do after a reboot of all machines or a restore");
    return finding::admitted;
  }
  for (const auto& [series, state] : std::exchange(admitted.succeeded, {})) {
    repository.retire(series, state);
    result_.listing.timelines.at(series).retired = state;
  }
  return finding::admitted;
}

void listing_check::require_working_operations(task_host& host) {
  if (!request_.may_write || !request_.tests_operations) return;
  auto& file = result_.test_file;
  file = request_.test_file.empty() ? operation_test_file(host.now_ms(), host.new_repository_id()) : request_.test_file;
  const auto& verdict = result_.operations.emplace(test_operations(host.repository(), file, host.now_ms()));
  // A full repository accepts no file, and only the pruning after this check can make room. Other writes fail by themselves.
  if (verdict.faulty == operation::write) return;
  if (verdict.prevents_backups()) throw backup_error(problem_kind::faulty_operation, verdict.text());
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
