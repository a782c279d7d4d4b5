#include "cluster/commit/pipeline/write_scheduler.hpp"

#include <algorithm>
#include <utility>

namespace troupe::commit {

namespace {

constexpr std::size_t max_interactive_write_bytes = 16 << 10;

/// The leader cannot tell the local sessions of a node apart, so they share a flow. No session id is as small as a node's.
session_id local_flow_of(node_id origin) { return static_cast<session_id>(origin); }

std::size_t cost_of_write(std::string_view body) { return body.size() + pipeline_load::overhead_bytes; }

bool opens_new_session(const request_view& request) {
  return request.op == zk::op::create_session && !request.body.empty() && request.body.back() == 0;  // not `reattach`
}

}  // namespace

bool write_scheduler::may_probe(std::string_view body) const {
  return is_narrow_ && body.size() <= max_interactive_write_bytes;
}

bool write_scheduler::admits(std::string_view body, const pipeline_load& load) const {
  if (load.cost() >= min_window_ * wide_window_factor) return false;
  if (!is_narrow_) return true;
  // Interactive sessions bring their own room, so that thousands of them are not held to the narrow window.
  return load.cost() < std::max(min_window_ + interactive_bytes_, delay_.bytes()) &&
         !delay_.holds_back(may_probe(body), load);
}

write_scheduler::flow& write_scheduler::record_arrival(const request_view& request, const pipeline_load& load) {
  tracks_sessions_ = true;
  was_contended_ = was_contended_ || load.cost() >= min_window_;
  auto& own = flows_[request.session != 0 ? request.session : local_flow_of(request.origin)];
  if (request.op == zk::op::create_session || request.op == zk::op::close_session) return own;
  own.last_write_bytes = cost_of_write(request.body);
  own.has_waited = own.last_transaction != 0 && own.is_idle(load);
  if (!own.is_idle(load) || request.body.size() > max_interactive_write_bytes) own.is_bulk = true;
  return own;
}

bool write_scheduler::try_pass(const request_view& request, const pipeline_load& load) {
  if (!empty() || !admits(request.body, load)) return false;
  in_service_may_probe_ = may_probe(request.body);
  in_service_ = &record_arrival(request, load);
  in_service_bytes_ = 0;  // nobody waits, so the write is not charged
  return true;
}

write_scheduler::flow* write_scheduler::host_for(const request_view& request, const flow& own) {
  if (const auto known = guests_.find(request.session); known != guests_.end()) return known->second.host;
  if (!opens_new_session(request) || !own.queue.empty()) return nullptr;
  // This may be a local session that becomes global. Its earlier writes are in its node's flow.
  const auto local = flows_.find(local_flow_of(request.origin));
  if (local != flows_.end() && !local->second.queue.empty()) return &local->second;
  return queued_bytes_ > max_queued_bytes_ ? longest_ : nullptr;
}

void write_scheduler::push(queued_write write, const pipeline_load& load) {
  const auto request = view_of(write.origin, write.request);
  auto* target = &record_arrival(request, load);
  if (auto* host = host_for(request, *target)) {
    auto& visit = guests_[request.session];
    visit.host = host;
    ++visit.writes;
    target = host;
  }
  const auto bytes = cost_of_write(request.body);
  if (target->queue.empty()) schedule(*target);
  target->queue.push_back(std::move(write));
  target->queued_bytes += bytes;
  if (!longest_ || target->queued_bytes > longest_->queued_bytes) longest_ = target;
  queued_bytes_ += bytes;
  ++size_;
}

void write_scheduler::schedule(flow& waiting) {
  turns_.emplace(std::max(waiting.virtual_finish, virtual_time_), ++serial_, &waiting);
}

std::optional<write_scheduler::queued_write> write_scheduler::pop(const pipeline_load& load) {
  if (empty() || !admits(std::get<flow*>(turns_.top())->queue.front().request.body, load)) return {};
  virtual_time_ = std::max(virtual_time_, std::get<0>(turns_.top()));
  in_service_ = std::get<flow*>(turns_.top());
  turns_.pop();
  auto write = std::move(in_service_->queue.front());
  in_service_->queue.pop_front();
  in_service_bytes_ = cost_of_write(write.request.body);
  in_service_may_probe_ = may_probe(write.request.body);
  in_service_->queued_bytes -= in_service_bytes_;
  queued_bytes_ -= in_service_bytes_;
  --size_;
  const auto visit = guests_.find(write.request.session);
  if (visit != guests_.end() && --visit->second.writes == 0) guests_.erase(visit);
  return write;
}

void write_scheduler::on_prepared(const pipeline_load& before, const pipeline_load& after) {
  auto& served = *std::exchange(in_service_, nullptr);
  if (after.transactions != before.transactions) served.last_transaction = after.newest();
  delay_.on_prepared(in_service_may_probe_, before, after);
  if (in_service_bytes_ == 0) return;
  // With a large ACL, a write of a few bytes makes a large transaction.
  const auto cost = std::max(in_service_bytes_, after.cost() - before.cost());
  served.virtual_finish = virtual_time_ + cost;
  if (!served.queue.empty()) return schedule(served);
  // New flows start at the virtual time. If it stood still, a stream of them would starve every flow that was charged.
  virtual_time_ += (cost + turns_.size()) / (turns_.size() + 1);
}

void write_scheduler::on_tick(std::int64_t uptime_ms, const pipeline_load& load) {
  interactive_bytes_ = 0;
  longest_ = nullptr;
  for (auto entry = flows_.begin(); entry != flows_.end();) {
    auto& one = entry->second;
    // The first write of a flood looks like an interactive one until the second arrives.
    if (!one.is_bulk && !one.has_waited && !one.is_idle(load)) {
      ++entry;
      continue;
    }
    const auto written_bytes = std::exchange(one.last_write_bytes, 0);
    if (written_bytes == 0 && one.is_idle(load)) {
      entry = flows_.erase(entry);
      continue;
    }
    if (written_bytes != 0) {
      if (!one.is_bulk && !one.was_bulk) interactive_bytes_ += written_bytes + 2 * pipeline_load::overhead_bytes;
      one.was_bulk = std::exchange(one.is_bulk, false);
    }
    ++entry;
  }
  if (!turns_.empty()) longest_ = std::get<flow*>(turns_.top());
  // Before tracking began, a session may have had writes in flight that would show it as bulk.
  if (interactive_bytes_ != 0 && tracked_whole_tick_) narrow_until_ms_ = uptime_ms + narrow_for_ms;
  is_narrow_ = uptime_ms < narrow_until_ms_;
  tracks_sessions_ = std::exchange(was_contended_, false) || !empty();
  tracked_whole_tick_ = tracks_sessions_;
}

void write_scheduler::clear() {
  delay_ = {};
  flows_.clear();
  guests_.clear();
  turns_ = {};
  longest_ = nullptr;
  size_ = 0;
  queued_bytes_ = 0;
}

}  // namespace troupe::commit
