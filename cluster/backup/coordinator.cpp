#include "cluster/backup/coordinator.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace troupe::backup {

namespace {

constexpr std::uint32_t failures_before_move = 3;
constexpr unsigned most_doublings = 5;
/// In units of `tenure_ms`: a worker that reports no failure hangs, or is only slow.
constexpr std::int64_t tenures_before_hang = 12;
/// In the same units: after so long, earlier failures of other nodes no longer count.
constexpr std::int64_t tenures_before_calm = 120;
/// Limits the arithmetic on a lag that a peer or a file states.
constexpr std::int64_t longest_lag_ms = std::int64_t{3650} * 24 * 3600 * 1000;

/// Without the fields that change with every archived file or attempt.
archive_state lasting_part(archive_state state) {
  state.checked_ms = 0;
  state.archived = 0;
  state.archived_ms = 0;
  state.log_end = 0;
  state.busy = false;
  state.failures = 0;
  state.consecutive_failures = 0;
  state.problem.clear();
  state.cause = problem_kind::unknown;
  return state;
}

}  // namespace

coordinator::coordinator(const coordinator_settings& settings, const saved_record& saved, clock_reading now)
    : settings_(settings),
      incarnation_(settings.incarnation),
      assigned_(saved.record.author),
      assigned_ms_(now.monotonic_ms),
      record_(saved.record),
      reported_ms_(now.monotonic_ms),
      lag_(settings.archive_every_ms),
      saved_(saved),
      saved_ms_(now.monotonic_ms) {
  if (saved.waiting_since_ms <= 0) return;
  const auto waited_ms = std::clamp<std::int64_t>(now.wall_ms - saved.waiting_since_ms, 0, longest_lag_ms);
  lag_.backdate(record_.state.archived, now.monotonic_ms - waited_ms);
}

// ---- events

coordinator::effects coordinator::on_tick(const node_progress& node, clock_reading now) {
  effects fx;
  changed_ = changed_ || node.serving != node_.serving || node.leading != node_.leading;
  node_ = node;
  note_role(now.monotonic_ms);
  measure_lag(now.monotonic_ms, fx);
  assign(now.monotonic_ms, fx);
  announce(now.monotonic_ms, fx);
  save(now, fx);
  return fx;
}

void coordinator::on_heartbeat(node_id from, const heartbeat& beat, std::int64_t now_ms) {
  if (beat.serving) {
    candidates_[from] = {beat.incarnation, true, beat.leading, now_ms, beat.keys};
  } else if (const auto known = candidates_.find(from); known != candidates_.end()) {
    known->second = {beat.incarnation, false, false, known->second.served_ms};
  }
  adopt(beat.assigned, now_ms);

  auto other = beat.record;
  if (other.is_newer_than(record_)) {
    std::swap(other, record_);
    reported_ms_ = now_ms;
  }
  // A worker that started without the repository id must not make the ensemble forget it.
  if (record_.state.repository_id == 0) {
    record_.state.repository_id = other.state.repository_id;
    record_.state.location = other.state.location;
  }
  if (record_.state.lease_token == 0) record_.state.lease_token = other.state.lease_token;
  if (beat.lag_ms > 0 && beat.record.state.archived == record_.state.archived)
    lag_.backdate(record_.state.archived, now_ms - std::min(beat.lag_ms, longest_lag_ms));
}

void coordinator::on_report(const assignment& from, const archive_state& state, std::int64_t now_ms) {
  if (job() != from) return;
  const auto known_token = record_.state.lease_token;
  record_ = {from, record_.sequence + 1, state};
  if (state.lease_token == 0) record_.state.lease_token = known_token;
  reported_ms_ = now_ms;
  changed_ = true;
}

void coordinator::on_worker_failure(const assignment& from, const std::string& why, std::int64_t now_ms) {
  auto state = order().known;
  ++state.failures;
  ++state.consecutive_failures;
  state.problem = why;
  state.cause = problem_kind::other;
  on_report(from, state, now_ms);
}

// ---- queries

std::optional<assignment> coordinator::job() const {
  if (assigned_.worker != settings_.self || assigned_.incarnation != incarnation_) return std::nullopt;
  return assigned_;
}

work_order coordinator::order() const {
  work_order order{node_.committed, node_.tree_bytes, record_.state};
  if (node_.serving) order.digest = node_.digest;
  order.known.busy = false;
  if (record_.author != assigned_) order.known.consecutive_failures = 0;
  return order;
}

std::uint64_t coordinator::repository_to_probe() const {
  const auto& state = record_.state;
  const bool works_elsewhere =
      assigned_.worker != 0 && assigned_.worker != settings_.self && !state.unavailable && state.problem.empty();
  return works_elsewhere ? state.repository_id : 0;
}

status coordinator::current_status(std::int64_t now_ms) const {
  status now;
  now.archive = record_.state;
  // Two nodes without a vote have no connection to each other. The leader hears every node, and replaces a dead worker.
  const bool hears_leader = std::any_of(candidates_.begin(), candidates_.end(), [&](const auto& entry) {
    return entry.first != settings_.self && entry.second.leading && is_available(entry.second, now_ms);
  });
  now.worker = worker_is_alive(now_ms) || hears_leader ? assigned_.worker : node_id{0};
  now.active = job().has_value();
  now.lag_ms = lag_.lag_ms();
  now.late = lag_.late();
  if (const auto problem = key_problem(now_ms); !problem.empty()) {
    now.archive.problem = std::string(key_problem_prefix) + problem;
    now.archive.cause = problem_kind::key_mismatch;
  } else if (node_.probe_failed && repository_to_probe() != 0) {
    now.archive.problem = "node " + std::to_string(settings_.self) + " cannot reach the backup repository";
    now.archive.cause = problem_kind::unreachable_here;
  }
  now.healthy = now.worker != 0 && !worker_is_silent(now_ms) && !now.late && now.archive.restorable() &&
                now.archive.failed_verifications == 0 && now.archive.problem.empty() && now.archive.other_head.empty();
  return now;
}

/// Any node may be the next worker, or the only one left for a restore, so each must be able to read what the others write.
std::string coordinator::key_problem(std::int64_t now_ms) const {
  const auto self = "node " + std::to_string(settings_.self);
  if (node_.keys.empty()) return self + " cannot read its key file";
  for (const auto& [id, peer] : candidates_) {
    if (!is_available(peer, now_ms) || peer.keys.empty() || has_key(node_.keys, peer.keys.front())) continue;
    return self + " uses " + key_text(node_.keys.front()) + " and cannot read the backups of node " +
           std::to_string(id) + ", which uses " + key_text(peer.keys.front());
  }
  return {};
}

// ---- who takes the backups

void coordinator::adopt(const assignment& other, std::int64_t now_ms) {
  if (!(assigned_ < other)) return;
  assigned_ = other;
  assigned_ms_ = now_ms;
  changed_ = true;
}

void coordinator::note_role(std::int64_t now_ms) {
  if (node_.serving) {
    candidates_[settings_.self] = {incarnation_, true, node_.leading, now_ms};
    return;
  }
  const auto self = candidates_.find(settings_.self);
  if (self == candidates_.end()) return;
  self->second.serving = false;
  self->second.leading = false;
  if (now_ms - self->second.served_ms < settings_.give_up_ms) return;
  // The other nodes may have chosen another worker, which this node cannot hear.
  candidates_.erase(self);
  ++incarnation_;
}

bool coordinator::is_available(const candidate& node, std::int64_t now_ms) const {
  return node.serving && now_ms - node.served_ms < settings_.takeover_ms;
}

/// An election does not end an assignment, because a base backup may take minutes.
bool coordinator::worker_is_alive(std::int64_t now_ms) const {
  const auto worker = candidates_.find(assigned_.worker);
  return worker != candidates_.end() && worker->second.incarnation == assigned_.incarnation &&
         now_ms - worker->second.served_ms < settings_.takeover_ms;
}

bool coordinator::worker_is_silent(std::int64_t now_ms) const {
  return !record_.state.busy && now_ms - reported_ms_ > settings_.silence_ms;
}

/// The leader assigns the work. If the leader sends no heartbeats, because it lacks the key `backup`, the
/// follower with the lowest id does.
bool coordinator::is_assigner(std::int64_t now_ms) const {
  if (!node_.serving || node_.leading) return node_.leading;
  return std::none_of(candidates_.begin(), candidates_.end(), [&](const auto& entry) {
    return is_available(entry.second, now_ms) && (entry.second.leading || entry.first < settings_.self);
  });
}

void coordinator::assign(std::int64_t now_ms, effects& fx) {
  if (!is_assigner(now_ms)) {
    assigner_since_ms_.reset();
    return;
  }
  if (!assigner_since_ms_) assigner_since_ms_ = now_ms;
  const auto wait_ms = node_.leading ? settings_.settle_ms : settings_.takeover_ms;
  if (!node_.standalone && now_ms - *assigner_since_ms_ < wait_ms) return;

  const auto give_to = [&](node_id worker, const std::string& reason) {
    if (worker == 0) return false;
    adopt({assigned_.number + 1, worker, candidates_.at(worker).incarnation}, now_ms);
    fx.log.push_back({severity::info, "node " + std::to_string(worker) + " takes the backups" + reason});
    return true;
  };
  if (!worker_is_alive(now_ms)) {
    const auto follower = next_worker(false, now_ms);
    give_to(follower != 0 ? follower : settings_.self, "");
    return;
  }

  const auto& state = record_.state;
  const bool has_reported = record_.author == assigned_;
  const bool busy = has_reported && state.busy;
  const auto tenures = (now_ms - assigned_ms_) / settings_.tenure_ms;
  const auto backoff = std::int64_t{1} << std::min(moves_, most_doublings);
  const bool fails = has_reported && state.consecutive_failures >= failures_before_move && tenures >= backoff;
  const bool hangs = !busy && (lag_.late() || worker_is_silent(now_ms)) && tenures >= tenures_before_hang * backoff;
  if (fails || hangs) {
    const auto next = next_worker(true, now_ms);
    if (next != assigned_.worker && give_to(next, ", because they fail on node " + std::to_string(assigned_.worker)))
      ++moves_;
    return;
  }

  if (tenures >= tenures_before_calm && state.problem.empty() && !lag_.late()) moves_ = 0;
  const bool first_test_is_over = state.verified_ms != 0 || state.verify_skipped;
  if (node_.leading && job() && moves_ == 0 && has_reported && !busy && first_test_is_over)
    give_to(next_worker(false, now_ms), ", to relieve the leader");
}

/// The first available node after the present worker, in the cyclic order of ids; 0 if there is none.
node_id coordinator::next_worker(bool or_leader, std::int64_t now_ms) const {
  node_id first = 0;
  for (const auto& [id, node] : candidates_) {
    if (!is_available(node, now_ms) || (node.leading && !or_leader)) continue;
    if (id > assigned_.worker) return id;
    if (first == 0) first = id;
  }
  return first;
}

// ---- what the node makes known

void coordinator::measure_lag(std::int64_t now_ms, effects& fx) {
  const auto news = lag_.look(now_ms, node_.committed, record_.state.archived);
  if (news == archive_lag::news::caught_up) fx.log.push_back({severity::info, "the repository has caught up"});
  if (news != archive_lag::news::late) return;
  const auto worker = current_status(now_ms).worker;
  const auto where =
      worker != 0 ? "see the server log of node " + std::to_string(worker) : std::string("no node takes backups");
  fx.log.push_back({severity::warning, "the transactions of the last " + std::to_string(lag_.lag_ms() / 1000) +
                                           " s are not in the repository; " + where});
}

void coordinator::announce(std::int64_t now_ms, effects& fx) {
  if (!changed_ && now_ms - announced_ms_ < settings_.heartbeat_ms) return;
  changed_ = false;
  announced_ms_ = now_ms;
  fx.broadcast = heartbeat{incarnation_, node_.serving, node_.leading, assigned_, record_, lag_.lag_ms(), node_.keys};
}

void coordinator::save(clock_reading now, effects& fx) {
  const bool waits = lag_.lag_ms() != 0;
  const bool progressed =
      record_.state.archived != saved_.record.state.archived || (waits && saved_.waiting_since_ms == 0);
  const bool due = progressed && now.monotonic_ms - saved_ms_ >= settings_.save_every_ms;
  if (!due && lasting_part(record_.state) == lasting_part(saved_.record.state)) return;
  saved_ = {record_, waits ? now.wall_ms - lag_.lag_ms() : 0, {}};
  saved_ms_ = now.monotonic_ms;
  fx.save = saved_;
}

}  // namespace troupe::backup
