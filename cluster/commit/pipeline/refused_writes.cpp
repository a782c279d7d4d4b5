#include "cluster/commit/pipeline/refused_writes.hpp"

#include <utility>

namespace troupe::commit {

namespace {

constexpr std::int64_t refusal_retry_interval_ms = 1'000;
/// Waiting writes stay in the memory pool, which the deletes that make room need too.
constexpr std::size_t max_refused_write_bytes = 4096;

/// Reads and deletes must not wait for the operator behind the write.
bool may_wait_for_room(const connection& client) {
  return client.queue.size() == 1 && client.deferred_frames.empty() && client.queue.bytes() <= max_refused_write_bytes;
}

bool has_later_write_in_flight(connection& client) {
  for (auto number = client.end_of_refused_write; const auto* request = client.queue.find(number); ++number)
    if (request->what == waiting::kind::write) return true;
  return false;
}

}  // namespace

void refused_writes::add(connection& client, std::uint64_t number, std::string_view reason) {
  if (client.has_refused_write() && number >= client.end_of_refused_write) {
    client.queue.find(number)->what = waiting::kind::answered;  // by the end of the connection
    return;
  }
  client.end_of_refused_write = number + 1;
  refusals_.push_back({client.id, clock_.uptime_ms()});
  last_reason_ = reason.empty() ? "the ensemble's disks are nearly full" : reason;
}

void refused_writes::on_tick(effects& fx) {
  const auto now_ms = clock_.uptime_ms();
  if (now_ms < next_retry_ms_) return;
  next_retry_ms_ = now_ms + refusal_retry_interval_ms;
  std::size_t kept = 0;
  std::size_t closed = 0;
  for (const auto& refused : std::exchange(refusals_, {})) {
    auto* client = connections_.find(refused.conn);
    if (!client) continue;
    // The writes in flight behind the refused one get time to be refused too.
    if (now_ms - refused.uptime_ms < refusal_retry_interval_ms / 2) {
      refusals_.push_back(refused);
      continue;
    }
    if (kept == settings_.max_refused_writes || !may_wait_for_room(*client)) {
      disconnect(*client, fx);
      ++closed;
      continue;
    }
    ++kept;
    // The leader renews the session for each forwarded request, so retries would keep the locks of a dead client.
    if (client->last_heard_ms < refused.uptime_ms) {
      refusals_.push_back(refused);
      continue;
    }
    const auto session = client->has_local_session ? session_id{0} : client->session;
    writes_.resend(pending_.add(client->id, client->queue.front_number()), session, client->queue.front(), fx);
  }
  if (kept + closed == 0) return;
  fx.log.push_back("clients cannot write (" + std::to_string(kept) + " waiting, " + std::to_string(closed) +
                   " disconnected): " + last_reason_ + "; see `troupe status`");
}

void refused_writes::on_role_change(effects& fx) {
  for (const auto& refused : std::exchange(refusals_, {}))
    if (auto* client = connections_.find(refused.conn)) disconnect(*client, fx);
}

void refused_writes::before_apply(std::uint64_t id, effects& fx) {
  if (refusals_.empty()) return;
  const auto entry = pending_.peek(id);
  auto* client = connections_.find(entry.conn);
  if (client && client->has_refused_write() && entry.number >= client->end_of_refused_write) report_gap(*client, fx);
}

void refused_writes::disconnect(connection& client, effects& fx) {
  if (has_later_write_in_flight(client)) report_gap(client, fx);
  connections_.close(client, fx);
}

/// Without the error, a client that finds a later write applied would conclude that the refused one was applied too.
void refused_writes::report_gap(connection& client, effects& fx) {
  const bool is_reported = client.last_committed_request >= client.end_of_refused_write;
  if (is_reported) return;
  connections_.send_status(client, client.queue.front().xid, replica_.zxid(), zk::err::system_error,
                           after_reply::keep_open, fx);
}

}  // namespace troupe::commit
