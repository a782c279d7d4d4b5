#include "cluster/commit/pipeline/refused_writes.hpp"

#include <utility>

#include "cluster/commit/operation.hpp"
#include "cluster/commit/refused_pipelines.hpp"

namespace troupe::commit {

namespace {

constexpr std::int64_t refusal_retry_interval_ms = 1'000;
constexpr std::int64_t refusal_log_interval_ms = 1'000;
/// Waiting writes stay in the memory pool, which the deletes that make room need too.
constexpr std::size_t max_refused_write_bytes = 4096;

void end_wait_for_room(connection& client, effects& fx) {
  client.refusal.since_ms.reset();
  if (std::exchange(client.refusal.is_known_to_gateway, false))
    fx.throttled.push_back({client.id, client.is_throttled || client.awaits_cancel});
}

}  // namespace

void refused_writes::add(connection& client, std::uint64_t number, const reply_only& refusal, effects& fx) {
  last_reason_ = refusal.body.empty() ? "the ensemble's disks are nearly full" : refusal.body;
  if (wants_error(client) || refusal.error == refused_alone) return answer(client, number, zk::err::system_error, fx);
  // The end of the session may overtake.
  const bool is_overtaken = number < client.last_committed_request;
  // ClickHouse gives up its session if a reply is late.
  if (is_overtaken || client.is_clickhouse) return answer(client, number, connection_loss, fx);
  client.refusal.end = number + 1;
  client.refusal.since_ms = clock_.uptime_ms();
  if (!std::exchange(client.refusal.is_listed, true)) listed_.push_back(client.id);
}

void refused_writes::before_completion(std::uint64_t id, effects& fx) {
  if (listed_.empty()) return;
  auto* client = connections_.find(pending_.peek(id).conn);
  if (client && client->refusal.since_ms) fail_first(*client, fx);
}

void refused_writes::on_paused(connection& client, effects& fx) {
  if (client.refusal.since_ms) fail_first(client, fx);
}

void refused_writes::on_tick(effects& fx) {
  std::size_t waiting_count = 0;
  // Other work may spend the budget of every tick, so the first connection always gets its turn.
  const auto listed_count = listed_.size();
  for (std::size_t done = 0; done < listed_count && (done == 0 || !budget_.is_spent()); ++done) {
    auto* client = connections_.find(listed_.front());
    listed_.pop_front();
    if (!client) continue;
    client->refusal.is_listed = false;
    if (!client->refusal.since_ms) continue;
    if (waiting_count == settings_.max_refused_writes || !may_wait(*client)) {
      fail_first(*client, fx);
      continue;
    }
    ++waiting_count;
    if (!wait_or_retry(*client, fx)) continue;
    client->refusal.is_listed = true;
    listed_.push_back(client->id);
  }
  prompt_reconnects(fx);
  log(waiting_count, fx);
}

void refused_writes::on_role_change(effects& fx) {
  for (const auto id : listed_)
    if (auto* client = connections_.find(id); client && client->refusal.since_ms) connections_.close(*client, fx);
}

bool refused_writes::may_wait(const connection& client) const {
  // Reads must not wait for the operator behind the write, and deletes must get to a new connection.
  if (client.queue.size() > 1 || !client.deferred_frames.empty()) return false;
  // Clients ping after a third of their timeout, but ZooKeeper's C client does not while a request is open.
  const bool is_silent = clock_.uptime_ms() - client.last_heard_ms > sessions_.timeout_ms_of(client) / 2;
  return !is_silent && client.queue.bytes() <= max_refused_write_bytes;
}

bool refused_writes::wait_or_retry(connection& client, effects& fx) {
  const auto refused_ms = *client.refusal.since_ms;
  // The leader renews the session for each forwarded request, so retries would keep the locks of a dead client.
  if (client.last_heard_ms < refused_ms || clock_.uptime_ms() - refused_ms < refusal_retry_interval_ms) {
    // The gateway then keeps a client that does not ping from leaving before its reply.
    if (!std::exchange(client.refusal.is_known_to_gateway, true)) fx.throttled.push_back({client.id, true});
    return true;
  }
  end_wait_for_room(client, fx);
  const auto session = client.has_local_session ? session_id{0} : client.session;
  const auto id = pending_.add(client.id, client.queue.front_number());
  // No other write is in flight, so the retry begins a pipeline that the leader has not refused.
  client.pipeline = id;
  writes_.resend(client, id, session, client.queue.front(), fx);
  return false;
}

void refused_writes::fail_first(connection& client, effects& fx) {
  end_wait_for_room(client, fx);
  answer(client, client.refusal.end - 1, connection_loss, fx);
}

void refused_writes::answer(connection& client, std::uint64_t number, zk::err error, effects& fx) {
  const auto& request = *client.queue.find(number);
  const bool is_application = !client.takes_limit_errors();
  if (is_application) ++failed_count_;
  // ClickHouse's session ends with its connection.
  if (error == connection_loss && !client.looks_for_keeper) {
    client.refusal.has_lost_write = true;
    last_loss_ms_[client.id] = clock_.uptime_ms();
  }
  // The C client's zoo_multi ignores the code in the header, and aborts its process if no result follows. ClickHouse
  // ends its session if one does.
  const bool needs_result = request.op == zk::op::multi && is_application && !client.looks_for_keeper;
  replies_.complete(client, number, after_reply::keep_open, fx, [&](jute::writer& out) {
    write_reply_header(out, request.xid, replica_.zxid(), error);
    if (needs_result) write_failed_multi(out, 1, 0, error);
  });
}

void refused_writes::prompt_reconnects(effects& fx) {
  std::erase_if(last_loss_ms_, [&](const auto& entry) {
    auto* client = connections_.find(entry.first);
    if (!client) return true;
    // ZooKeeper's clients also leave themselves a third of the timeout for a reconnect.
    const bool is_due = clock_.uptime_ms() - entry.second >= sessions_.timeout_ms_of(*client) / 3 * 2;
    if (!is_due || client->has_refused_write()) return false;
    connections_.close(*client, fx);
    return true;
  });
}

void refused_writes::log(std::size_t waiting_count, effects& fx) {
  if (waiting_count + failed_count_ == 0 || clock_.uptime_ms() < next_log_ms_) return;
  next_log_ms_ = clock_.uptime_ms() + refusal_log_interval_ms;
  fx.log.push_back("clients cannot write (" + std::to_string(waiting_count) + " waiting, " +
                   std::to_string(std::exchange(failed_count_, 0)) + " failed): " + last_reason_ +
                   "; see `troupe status`");
}

}  // namespace troupe::commit
