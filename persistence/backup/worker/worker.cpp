#include "persistence/backup/worker/worker.hpp"

#include <algorithm>
#include <utility>

#include "base/clock.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/worker/after_stop.hpp"

namespace troupe::backup {

namespace {

/// Leaves the scheme and the host of each URL. An endpoint may have a password, and the path of a container's credentials is a secret.
std::string without_url_secrets(std::string text) {
  constexpr std::string_view separator = "://";
  for (auto begin = text.find(separator); begin != std::string::npos; begin = text.find(separator, begin)) {
    const bool names_object = std::string_view(text).substr(0, begin).ends_with("s3");
    begin += separator.size();
    if (names_object) continue;
    auto rest = text.substr(begin, text.find(' ', begin) - begin);
    if (rest.ends_with(':')) rest.pop_back();
    const auto login_end = rest.rfind('@');
    const auto address = login_end == std::string::npos ? rest : rest.substr(login_end + 1);
    text.replace(begin, rest.size(), address.substr(0, address.find_first_of("/?#")));
  }
  return text;
}

std::string trimmed_log_warning(const archive_state& state) {
  return "gap in the log archive: transactions after " + persistence::zxid_text(state.log_end) +
         " were trimmed before they were archived; " +
         (state.log_end < state.archived ? "continuing from the next base backup" : "taking a new base backup") +
         ". If this recurs, raise log-retain-bytes, or enlarge the disk if status reports disk-low";
}

bool has_leased_other_timeline(const contents& all, std::int64_t now_ms) {
  return std::ranges::any_of(all.timelines,
                             [&](const auto& one) { return one.first != all.series && one.second.is_leased(now_ms); });
}

}  // namespace

worker::worker(node_files node, const worker_settings& settings, const archive_state& known)
    : node_(std::move(node)),
      settings_(settings),
      ledger_(settings.when, retention_rule(), known),
      failures_(known.failures),
      problem_{known.cause, known.problem},
      reported_(known) {
  node_.gently = true;
  at(lane::archive).failures = known.consecutive_failures;
}

// ---- queries

task* worker::task_in(lane which) {
  auto& running = at(which).running;
  return running ? std::visit([](task& one) { return &one; }, *running) : nullptr;
}

archive_state worker::state() const {
  auto state = ledger_.state();
  const auto& background = at(lane::background).running;
  state.busy = background && !std::holds_alternative<log_merge>(*background);
  state.failures = failures_;
  // Failures move the work to another node, which would abandon a base backup that may well succeed.
  state.consecutive_failures = std::max(state.busy ? 0 : at(lane::archive).failures, at(lane::background).failures);
  const auto problem = problem_.text.empty() ? missing_guard() : problem_;
  state.problem = problem.text;
  state.cause = problem.kind;
  return state;
}

/// The backups go on without it, but they are not healthy. The text is empty if nothing is missing.
task_failure worker::missing_guard() const {
  constexpr std::uint32_t renewals_within_lease = 2;
  if (operations_ && operations_->faulty != operation::none)
    return {problem_kind::faulty_operation, operations_->text()};
  if (at(lane::lease).failures >= renewals_within_lease)
    return {problem_kind::faulty_operation,
            "the lease cannot be renewed, so nothing shows that this ensemble runs; the server log has the error"};
  if (protection_.is_absent) return {problem_kind::other, protection_.problem};
  return {problem_.kind, {}};
}

std::vector<report> worker::take_reports() {
  if (auto current = state(); current != reported_) {
    reported_ = std::move(current);
    reports_.emplace_back(reported_);
  }
  return std::exchange(reports_, {});
}

pace worker::background_pace() const {
  if (now().committed - background_begun_at_ < settings_.hurry_after) return pace::slow;
  // After a gap, nothing is safe until the next base backup is complete.
  return closes_gap_ || now().base_wanted ? pace::full_speed : pace::hurried;
}

bool worker::is_ready(lane which) const {
  const auto wait_ms = at(which).retry_ms - now().now_ms;
  const bool clock_was_set_back = wait_ms > settings_.longest_retry_ms;
  return !at(which).running && (wait_ms <= 0 || clock_was_set_back);
}

bool worker::is_idle() const {
  return now().now_ms - last_commit_ms_ >= settings_.idle_after_ms && problem_.text.empty();
}

// ---- starting tasks

void worker::advance(const work_order& order, std::int64_t now_ms) {
  if (order.committed != order_.committed || now_ms < last_commit_ms_) last_commit_ms_ = now_ms;
  order_ = order;
  ledger_.set_time(now_ms);
  ledger_.on_order(order);
  if (order.node_stopped) return schedule_last_log();
  if (order.committed == 0) return;
  schedule_work();
  schedule_lease();
  review_health();
}

/// Listing checks and background tasks start only while both lanes are free, so that no task in progress outdates what they see.
void worker::schedule_work() {
  if (!is_ready(lane::archive)) return;
  const auto& when = settings_.when;
  const auto next = next_step(when, now());
  const bool awaits_digest = next == step::restore_test && !ledger_.digest_to_compare();
  if (!at(lane::background).running) {
    const auto unchecked_ms = now().now_ms - ledger_.state().checked_ms;
    const bool test_starts =
        next == step::restore_test && !awaits_digest && !pruning_wanted_ && is_ready(lane::background);
    const bool check_is_due = unchecked_ms >= (is_idle() ? idle_interval_ms : when.check_every_ms());
    if (!admitted_ || listing_wanted_ || (!just_listed_ && (check_is_due || test_starts))) return start_listing_check();
    just_listed_ = false;
    if (is_ready(lane::background)) start_background(awaits_digest ? step::nothing : next);
  }
  if (now().archived == 0 || now().base_wanted || now().committed <= now().archived) {
    at(lane::archive).failures = 0;
    return;
  }
  constexpr std::int64_t before_test_ms = 1000;
  const auto every_ms = awaits_digest ? std::min(when.log_every_ms, before_test_ms) : when.log_every_ms;
  if (now().now_ms - now().log_ms >= every_ms) start_archiving();
}

/// Retention normally follows a base backup, for which a full repository has no room. So it is also reviewed at the start, when its
/// rule may have changed, and after failures. Each backup gets one such attempt, because the repository may forbid removals.
void worker::schedule_overdue_pruning() {
  if (!may_write() || pruning_wanted_ || now().corrupted || ledger_.state().base_name.empty()) return;
  if (last_expired_ && problem_.text.empty()) return;
  const auto plan = plan_retention(ledger_.listing(), retention_rule(), now().now_ms);
  std::string newest;
  if (!plan.expired.empty())
    newest = plan.expired.back().name;
  else if (settings_.keep_log != 0 && !plan.unneeded_log.empty())
    newest = "the log before " + plan.with_log.front().name;
  pruning_is_overdue_ = !newest.empty() && last_expired_ != newest;
  pruning_wanted_ = pruning_is_overdue_;
  last_expired_ = newest;
}

void worker::schedule_last_log() {
  constexpr std::uint32_t max_failures = 3;
  if (at(lane::archive).failures >= max_failures) ended_ = true;
  if (ended_ || !is_ready(lane::archive)) return;
  if (!needs_last_listing_ && is_recently_admitted(ledger_.state(), settings_.location, now().now_ms)) {
    const auto known = ledger_.state();
    ended_ = known.archived >= now().committed;
    if (ended_) return;
    at(lane::archive)
        .running.emplace(log_archiving({node_, known.repository_id, known.archived, now().committed,
                                        settings_.piece_bytes, series_of(known.base_name), known.base_name}));
    return;
  }
  needs_last_listing_ = true;
  if (!admitted_) return start_listing_check();
  ended_ = now().archived == 0 || now().base_wanted || ledger_.state().archived >= now().committed;
  if (!ended_) start_archiving();
}

void worker::schedule_lease() {
  if (!settings_.renews_lease || !holds_lease_ || !may_write() || at(lane::lease).running) return;
  const auto known = ledger_.state();
  const bool is_long = is_idle() && !at(lane::background).running && at(lane::lease).failures == 0;
  const auto usual_ms = lease_renewal_interval_ms(settings_.when.log_every_ms);
  const auto age_ms = now().now_ms - renewed_ms_;
  // A long lease follows each listing check, which has just shown that the repository is mounted.
  const bool follows_check = is_long && known.checked_ms > renewed_ms_ && now().now_ms - known.checked_ms < usual_ms;
  const auto due_ms = is_long && lease_is_long_ ? idle_interval_ms + usual_ms : usual_ms;
  if (!follows_check && age_ms >= 0 && age_ms < due_ms / settings_.lease_divisor) return;
  renewed_ms_ = now().now_ms;
  lease_is_long_ = is_long;
  const auto duration_ms = lease_duration_ms(is_long ? idle_interval_ms : usual_ms) / settings_.lease_divisor;
  at(lane::lease)
      .running.emplace(lease_renewal({node_, follows_check ? 0 : known.repository_id, known.lease_token,
                                      ledger_.listing().series, duration_ms, settings_.addresses}));
}

void worker::start_listing_check() {
  listing_check::request wanted{node_, now().committed, ledger_.state(), settings_.location, may_write()};
  if (admitted_) wanted.admitted = ledger_.admitted().writer.origin;
  wanted.thorough = listing_wanted_ || next_step(settings_.when, now()) == step::restore_test;
  wanted.addresses = settings_.addresses;
  if (settings_.renews_lease)
    wanted.lease_ms =
        lease_duration_ms(lease_renewal_interval_ms(settings_.when.log_every_ms)) / settings_.lease_divisor;
  wanted.tests_operations = !operations_ || operations_->faulty != operation::none;
  wanted.test_file = test_file_;
  wanted.last_upload = last_upload_;
  listing_wanted_ = false;
  at(lane::archive).running.emplace(listing_check(std::move(wanted)));
}

void worker::start_background(step next) {
  auto& running = at(lane::background).running;
  const auto id = ledger_.state().repository_id;
  background_begun_at_ = now().committed;
  closes_gap_ = now().base_wanted;
  if (std::exchange(pruning_wanted_, false)) {
    running.emplace(pruning(
        {retention_rule(), ledger_.listing().series, std::exchange(pruning_is_overdue_, false), settings_.downloads}));
  } else if (next == step::base) {
    running.emplace(base_backup({node_, id, now().committed, ledger_.listing(), ledger_.admitted(), now().corrupted}));
    ledger_.on_base_begun();
  } else if (next == step::restore_test) {
    running.emplace(restore_test({id, ledger_.listing(), *ledger_.digest_to_compare(), settings_.downloads}));
    ledger_.on_test_begun();
  } else if (unmerged_.size() >= settings_.pieces_to_merge || unmerged_bytes_ >= settings_.merged_bytes) {
    running.emplace(log_merge(std::exchange(unmerged_, {}), std::exchange(unmerged_bytes_, 0)));
  } else if (!now().test_requested) {
    at(lane::background).failures = 0;
  }
}

void worker::start_archiving() {
  at(lane::archive)
      .running.emplace(log_archiving({node_, ledger_.state().repository_id, now().archived, now().committed,
                                      settings_.piece_bytes, ledger_.listing().series}));
}

// ---- the results of tasks

void worker::finish(lane which, std::int64_t now_ms) {
  ledger_.set_time(now_ms);
  const auto& ended = *task_in(which);
  reports_.insert(reports_.end(), ended.notices().begin(), ended.notices().end());
  if (which == lane::background && !ended.failure()) at(which).failures = 0;
  std::visit([this](const auto& one) { on_ended(one); }, *at(which).running);
  if (which != lane::lease && ended.failure()) fail(which, *ended.failure());
  if (ended.needs_admission()) {
    admitted_ = false;
    at(which).retry_ms = now_ms + std::min(pause_after(1), settings_.longest_retry_ms);
  }
  at(which).running.reset();
}

void worker::on_ended(const listing_check& check) {
  using finding = listing_check::finding;
  const auto& result = check.outcome();
  admitted_ = !check.failure() && (result.found == finding::unchanged || result.found == finding::admitted);
  if (!result.test_file.empty()) test_file_ = result.test_file;
  if (result.operations) adopt_operations(*result.operations);
  if (check.failure()) {
    holds_lease_ = false;
    // A full disk of this node says nothing about the repository.
    if (check.failure()->kind != problem_kind::disk_space) ledger_.on_unavailable();
    return;
  }
  last_upload_.clear();
  if (!admitted_) {
    constexpr std::int64_t check_again_ms = 250;
    at(lane::archive).retry_ms = now().now_ms + std::min(check_again_ms, settings_.longest_retry_ms);
    ended_ = order_.node_stopped;
    if (result.found != finding::node_lags) return;
    if (ended_ && result.admitted.confirmed) ledger_.set_recovery_point(result.admitted.must_reach);
    if (!lags_since_ms_) lags_since_ms_ = now().now_ms;
    if (now().now_ms - *lags_since_ms_ <= settings_.lag_timeout_ms) return;
    holds_lease_ = false;
    ledger_.on_unavailable();
    return fail(lane::archive, {problem_kind::foreign_repository,
                                "the repository goes up to " + persistence::zxid_text(result.admitted.must_reach) +
                                    ", and this node only to " + persistence::zxid_text(now().committed) +
                                    ". Unless the node is catching up, this ensemble is a clone or was rolled back. "
                                    "Its backups then begin a new timeline with its next transaction"});
  }
  if (const auto& tested = result.protection; tested && tested->problem != protection_.problem) {
    if (!tested->problem.empty()) log(severity::warning, tested->problem);
    // A test without a result does not disprove an earlier one.
    if (tested->problem.empty() || tested->is_absent || !protection_.is_absent) protection_ = *tested;
  }
  lags_since_ms_.reset();
  just_listed_ = true;
  holds_lease_ = may_write();
  const auto known_id = ledger_.state().repository_id;
  if (known_id != 0 && result.repository_id != 0 && result.repository_id != known_id)
    log(severity::warning, "backups now go to the repository " + repository_id_text(result.repository_id) +
                               " instead of " + repository_id_text(known_id));
  for (const auto& loss : ledger_.on_listed(result, settings_.location, may_write())) {
    // A gap that stays open for lack of space must not hide its cause.
    if (problem_.kind != problem_kind::disk_space) note_problem({problem_kind::corrupted_backup, loss});
  }
  // The pruning after a reboot spares the earlier timelines, because their last lease has not expired yet.
  const bool has_other_lease = has_leased_other_timeline(ledger_.listing(), now().now_ms);
  const bool other_lease_ended = std::exchange(saw_other_lease_, has_other_lease) && !has_other_lease;
  if (other_lease_ended) last_expired_.reset();
  if (result.can_read_newest || other_lease_ended) schedule_overdue_pruning();
}

void worker::adopt_operations(const operation_verdict& tested) {
  if (tested.faulty != (operations_ ? operations_->faulty : operation::none))
    log(tested.faulty == operation::none ? severity::info : severity::warning,
        tested.faulty == operation::none ? "all operations of the repository work again"
                                         : tested.text() + (tested.error.empty() ? "" : " (" + tested.error + ")"));
  operations_ = tested;
}

void worker::on_ended(const log_archiving& archiving) {
  const auto& result = archiving.outcome();
  if (order_.node_stopped && !needs_last_listing_) {
    needs_last_listing_ = !result.is_read_back;
    if (result.is_read_back) ledger_.set_recovery_point(result.file->last);
    return;
  }
  if (archiving.failure() || archiving.needs_admission()) return;
  if (result.trimmed && ledger_.is_at_end_of_range()) log(severity::warning, trimmed_log_warning(ledger_.state()));
  const auto& background = at(lane::background).running;
  const bool takes_base = background && std::holds_alternative<base_backup>(*background);
  if (!ledger_.on_archived(result, takes_base ? background_begun_at_ : 0)) listing_wanted_ = true;
  at(lane::archive).failures = 0;
  if (order_.node_stopped) {
    admitted_ = result.is_read_back || result.trimmed;
    ended_ = !result.file && !result.trimmed;
  }
  if (!result.file) return;
  last_upload_ = result.file->name();
  if (!unmerged_.empty() &&
      (unmerged_.back().last != result.file->after || unmerged_bytes_ >= settings_.merged_bytes)) {
    unmerged_.clear();
    unmerged_bytes_ = 0;
  }
  unmerged_.push_back(*result.file);
  unmerged_bytes_ += result.bytes;
}

void worker::on_ended(const log_merge& merge) {
  if (merge.failure() && merge.failure()->kind == problem_kind::corrupted_backup)
    ledger_.on_test_ended(catalog::outcome::failed);
}

void worker::on_ended(const base_backup& backup) {
  pruning_wanted_ = backup.outcome().taken.has_value();
  if (!pruning_wanted_) {
    admitted_ = false;
    return;
  }
  // If the log was trimmed outside the restorable ranges, only the end of this backup shows whether that leaves a gap.
  const bool is_trim_unreported = now().base_wanted && !ledger_.is_at_end_of_range();
  ledger_.on_base_taken(backup.outcome());
  if (is_trim_unreported && now().base_wanted) log(severity::warning, trimmed_log_warning(ledger_.state()));
}

void worker::on_ended(const pruning&) { listing_wanted_ = true; }

void worker::on_ended(const restore_test& test) {
  ledger_.on_test_ended(test.outcome(), test.passed_ms());
  listing_wanted_ |= !test.outcome() || !test.restored().problem.empty() || !ledger_.listing().corrupted.empty();
}

void worker::on_ended(const lease_renewal& renewal) {
  auto& failures = at(lane::lease).failures;
  failures = renewal.failure() ? failures + 1 : 0;
  if (failures == 1) log(severity::warning, "cannot renew the lease in the repository: " + renewal.failure()->text);
  if (failures != 0) return;
  // While our lease was expired, the writer of another timeline may have pruned our files. A new listing shows that.
  const bool had_expired = std::exchange(leased_until_ms_, renewed_ms_ + renewal.duration_ms()) <= now().now_ms;
  listing_wanted_ |= had_expired && ledger_.listing().timelines.size() > 1 && !ledger_.state().base_name.empty();
}

// ---- problems

void worker::fail(lane which, const task_failure& failure) {
  admitted_ = false;
  at(which).retry_ms = now().now_ms + std::min(pause_after(++at(which).failures), settings_.longest_retry_ms);
  note_problem(failure);
}

void worker::note_problem(const task_failure& failure) {
  constexpr std::uint64_t repeat_every = 10;
  ++failures_;
  // The status shows the problem without a login.
  problem_ = {failure.kind, without_url_secrets(failure.text)};
  if (settings_.uses_commands && failure.kind == problem_kind::repository_access) {
    problem_.text = "a repository command has failed; the server log has its output";
    if (operations_ && operations_->prevents_backups()) problem_ = missing_guard();
  }
  if (failure.text == last_warning_ && failures_ % repeat_every != 0) return;
  last_warning_ = failure.text;
  log(severity::warning, failure.text);
}

void worker::review_health() {
  constexpr std::int64_t warn_again_ms = std::int64_t{6} * 3600 * 1000;
  if (!admitted_) return;
  const bool overdue =
      now().verified_ms != 0 && (now().now_ms - now().verified_ms) / 2 >= settings_.when.verify_every_ms;
  if (overdue && now().now_ms >= age_warning_ms_ && !at(lane::background).running) {
    age_warning_ms_ = now().now_ms + warn_again_ms;
    log(severity::warning, "no restore test has passed since " + utc_text(now().verified_ms));
  }
  if (problem_.text.empty() || now().failed_tests != 0 || now().test_requested || ledger_.state().unavailable) return;
  if (at(lane::archive).failures != 0 || at(lane::background).failures != 0) return;
  if (!operations_ || operations_->faulty == operation::none) log(severity::info, "backups work again");
  problem_ = {};
  last_warning_.clear();
}

}  // namespace troupe::backup
