#include "actors/broadcast_meter.hpp"

#include <algorithm>
#include <utility>

#include "cluster/commit/preparation.hpp"
#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"

namespace troupe::actors {

namespace {

/// A learner that lags by more batches is not measured for the older ones.
constexpr std::size_t max_metered_batches = 1'024;

/// 0 if the record has no time, or cannot be read. The commit processor reports such a record when it applies it.
std::int64_t preparation_time_ms(const log_record& record) {
  try {
    return wire::flat_message(record.payload).get<wire::Transaction>().getTimeMs();
  } catch (const kj::Exception&) {
    return 0;
  }
}

bool is_revalidation(const commit::forwarded_request& request) {
  if (request.op != zk::op::create_session) return false;
  const auto wanted = commit::decode_session_request(request.body);
  return wanted && wanted->reattach;
}

}  // namespace

template <class Summary>
void broadcast_meter::measure(zxid_t& position, zxid_t last, Summary& latencies) const {
  const auto now_us = clocks_.monotonic_us();
  auto next =
      std::partition_point(batches_.begin(), batches_.end(), [&](const batch& one) { return one.last <= position; });
  for (; next != batches_.end() && next->last <= last; ++next)
    latencies.add(static_cast<std::uint64_t>(now_us - next->appended_us), next->transactions);
  position = std::max(position, last);
}

/// The clock of this node may be behind the leader's.
std::uint64_t broadcast_meter::us_since_wall(std::int64_t wall_ms) const {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(clocks_.wall_ms() - wall_ms, 0)) * 1000;
}

void broadcast_meter::on_message(node_id from, const zab::message& message) {
  const auto* ack = std::get_if<zab::ack>(&message.body);
  if (!ack || role_ != commit::role::leading) return;
  if (const auto learner = acknowledged_.find(from); learner != acknowledged_.end())
    measure(learner->second, ack->last, stats_.acks.at(from));
}

void broadcast_meter::on_durable(std::uint64_t token) {
  const auto before = std::exchange(durable_token_, token);
  for (auto one = batches_.rbegin(); one != batches_.rend() && one->token > before; ++one)
    if (one->token <= token && one->prepared_wall_ms > 0)
      stats_.durable_delays.add(us_since_wall(one->prepared_wall_ms), one->transactions);
}

void broadcast_meter::on_effects(const zab::effects& effects) {
  for (const auto& sent : effects.send) on_sent(sent.to, sent.what);
  for (const auto& op : effects.persist)
    if (const auto* append = std::get_if<zab::append_records>(&op)) on_appended(append->records, effects.persist_token);
  for (const auto& op : effects.local) {
    if (const auto* delivery = std::get_if<zab::deliver>(&op)) {
      on_delivered(delivery->committed);
    } else if (const auto* change = std::get_if<zab::role_change>(&op)) {
      on_role(change->role);
    } else if (const auto* requests = std::get_if<zab::forwarded>(&op)) {
      stats_.revalidations += static_cast<std::uint64_t>(std::ranges::count_if(requests->list, is_revalidation));
    }
  }
}

void broadcast_meter::on_sent(node_id to, const zab::message& message) {
  if (std::holds_alternative<zab::follower_info>(message.body)) {
    sync_began_us_ = clocks_.monotonic_us();
  } else if (std::holds_alternative<zab::leader_info>(message.body)) {
    gets_checkpoint_.reset(to);
    acknowledged_.erase(to);
  } else if (std::holds_alternative<zab::snap_chunk>(message.body)) {
    gets_checkpoint_.set(to);
  } else if (const auto* synchronized = std::get_if<zab::new_leader>(&message.body)) {
    ++(gets_checkpoint_.test(to) ? stats_.snaps : stats_.diffs);
    acknowledged_[to] = synchronized->last;
  }
}

void broadcast_meter::on_appended(const log_records& records, std::uint64_t token) {
  stats_.logged += records.size();
  if (records.empty() || role_ == commit::role::looking) return;  // catching up says nothing about latency
  const auto prepared_ms = preparation_time_ms(records.back());
  if (batches_.size() == max_metered_batches) batches_.pop_front();
  batches_.push_back({records.back().zxid, records.size(), token, clocks_.monotonic_us(), prepared_ms});
  if (role_ != commit::role::following) return;
  stats_.proposals_received += records.size();
  if (prepared_ms > 0) stats_.proposal_delays.add(us_since_wall(prepared_ms), records.size());
}

void broadcast_meter::on_delivered(const log_records& records) {
  stats_.delivered += records.size();
  if (replayed_) {
    const auto was_logged = [this](const log_record& record) { return record.zxid <= logged_at_start_; };
    *replayed_ += static_cast<std::uint64_t>(std::ranges::count_if(records, was_logged));
  }
  if (records.empty() || role_ == commit::role::looking) return;
  const bool leads = role_ == commit::role::leading;
  (leads ? stats_.commits : stats_.commits_received) += records.size();
  if (leads) measure(committed_, records.back().zxid, stats_.quorum_acks);
  const auto prepared_ms = preparation_time_ms(records.back());
  if (prepared_ms <= 0) return;
  const auto delay_us = us_since_wall(prepared_ms);
  stats_.apply_delays.add(delay_us, records.size());
  if (!leads) stats_.commit_delays.add(delay_us, records.size());
}

void broadcast_meter::on_role(commit::role next) {
  role_ = next;
  batches_.clear();
  committed_ = 0;
  if (next == commit::role::looking) return;
  if (next == commit::role::following)
    stats_.syncs.add(static_cast<std::uint64_t>(clocks_.monotonic_us() - sync_began_us_));
  if (replayed_) stats_.replayed.add(*replayed_);
  replayed_.reset();
}

}  // namespace troupe::actors
