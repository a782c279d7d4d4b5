#include "client/core/sender_order.hpp"

#include <utility>

#include "client/core/longest_wait.hpp"

namespace troupe::client {

void sender_order::add(std::int64_t now_ms, sender from, std::int64_t deadline_ms, bool closes, held request) {
  if (close_) return request.then->fail({code::closed, "the client is closed"});
  if (deadline_ms == 0) deadline_ms = settings_.deadline.count();
  if (deadline_ms > 0) request.due_ms = now_ms + capped(std::chrono::milliseconds(deadline_ms)).count();
  if (closes) {
    close_ = std::move(request);
    if (lanes_.empty()) start_close(now_ms);
    return;
  }
  const auto found = lanes_.find(from);
  if (found == lanes_.end()) {
    if (request.is_compound) lanes_.try_emplace(from);
    return start(now_ms, request);
  }
  if (count_ + lanes_.size() >= settings_.max_requests || bytes_ >= settings_.max_bytes)
    return request.then->fail(
        {code::too_many, "too many requests wait for an upsert, ensure_path or update (max_requests, max_bytes)"});
  ++count_;
  bytes_ += request.bytes;
  earliest_ms_ = std::min(earliest_ms_, request.due_ms);
  found->second.push_back(std::move(request));
}

void sender_order::start(std::int64_t now_ms, const held& request) {
  request.start(request.due_ms == INT64_MAX ? 0 : std::max<std::int64_t>(request.due_ms - now_ms, 1));
}

void sender_order::start_close(std::int64_t now_ms) { start(now_ms, *std::exchange(close_, std::nullopt)); }

void sender_order::on_compound_end(std::int64_t now_ms, sender from, std::int32_t code) {
  auto& waiting = lanes_.at(from);
  // These writes must not be made without the earlier one.
  if (code == code::connection_loss || code == code::not_applied)
    fail_in(waiting, &held::writes,
            {code::not_applied, "the write was not applied, because an earlier upsert or update was interrupted"});
  while (!waiting.empty()) {
    const auto next = std::move(waiting.front());
    waiting.pop_front();
    --count_;
    bytes_ -= next.bytes;
    start(now_ms, next);
    if (next.is_compound) return;
  }
  lanes_.erase(from);
  if (close_ && lanes_.empty()) start_close(now_ms);
}

void sender_order::on_tick(std::int64_t now_ms) {
  if (now_ms >= earliest_ms_) {
    earliest_ms_ = INT64_MAX;
    const auto is_due = [&](const held& request) {
      if (request.due_ms > now_ms) earliest_ms_ = std::min(earliest_ms_, request.due_ms);
      return request.due_ms <= now_ms;
    };
    fail_if(is_due, {code::deadline_passed,
                     "the deadline passed while the request waited for an earlier upsert, ensure_path or update, so it "
                     "was not done"});
  }
  if (close_ && now_ms >= close_->due_ms) start_close(now_ms);
}

void sender_order::on_session_expired() {
  fail_if(&held::writes,
          {static_cast<std::int32_t>(zk::err::session_expired), "the session expired before the request was sent"});
}

std::size_t sender_order::cancel(const void* tag_owner, std::uint64_t tag) {
  return fail_if([&](const held& request) { return request.then->has_tag(tag_owner, tag); },
                 {code::cancelled, "the request was cancelled"});
}

void sender_order::fail_all(const failure& error) {
  fail_if([](const held&) { return true; }, error);
  if (close_) std::exchange(close_, std::nullopt)->then->fail(error);
}

std::size_t sender_order::fail_in(lane& waiting, const filter& fails, const failure& error) {
  const auto failed = std::erase_if(waiting, [&](const held& request) {
    if (!fails(request)) return false;
    bytes_ -= request.bytes;
    request.then->fail(error);
    return true;
  });
  count_ -= failed;
  return failed;
}

std::size_t sender_order::fail_if(const filter& fails, const failure& error) {
  std::size_t failed = 0;
  for (auto& [from, waiting] : lanes_) failed += fail_in(waiting, fails, error);
  return failed;
}

}  // namespace troupe::client
