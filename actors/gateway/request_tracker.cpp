#include "actors/gateway/request_tracker.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

#include "actors/gateway/client_origin.hpp"
#include "actors/gateway/slow_request.hpp"
#include "cluster/commit/operation_table.hpp"

namespace troupe::gateway {

namespace {

constexpr std::size_t max_slow_events = 100;  ///< a second

/// What ZooKeeper's `updatelatency` covers: operations that become transactions.
bool is_update(zk::op op) {
  static const auto answers = [] {  // a table, because each reply asks
    std::array<bool, operation_counts::opcode_limit> all{};
    for (std::size_t i = 0; i < all.size(); ++i) {
      const auto by = commit::about(static_cast<zk::op>(i)).by;
      all[i] = by == commit::service::change || by == commit::service::multi;
    }
    return all;
  }();
  const auto number = static_cast<std::int32_t>(op);
  if (number < 0) return op == zk::op::create_session || op == zk::op::close_session;
  return static_cast<std::size_t>(number) < answers.size() && answers[static_cast<std::size_t>(number)];
}

}  // namespace

void request_tracker::on_reply(connection& conn, std::string_view frame, const flow::shared_body& body,
                               std::int64_t now_us) {
  jute::reader in(frame);
  in.i32();  // the length
  const bool is_connect_response = conn.session == 0;
  // Every other reply begins with a ReplyHeader.
  const auto xid = is_connect_response ? 0 : in.i32();
  const auto zxid = is_connect_response ? 0 : in.i64();
  const auto error = is_connect_response ? 0 : in.i32();
  if (conn.held != 0) {
    --conn.held;  // completed by on_reply_held
  } else {
    complete(conn, xid, now_us, error == 0 ? zxid : 0);
  }
  flow_control::on_reply(conn, frame.size(), body, now_us / 1000);
  const auto bytes = frame.size() + (body ? body->size() : 0);
  conn.share.on_reply(bytes);
  port_.counters.responses.add(static_cast<std::int64_t>(bytes));
  conn.stats.last_response_ms = now_us / 1000;
  if (is_connect_response) return on_connect_response(conn, in);
  if (xid > 0) conn.stats.last_xid = xid;
  if (zxid > 0) conn.stats.last_zxid = zxid;
  if (error == static_cast<std::int32_t>(zk::err::auth_failed)) ++port_.stats.auth_failures;
}

void request_tracker::on_reply_held(connection& conn, std::int64_t now_us) {
  complete(conn, 0, now_us, 0);
  flow_.on_reply_held(conn, now_us / 1000);
}

void request_tracker::complete(connection& conn, std::int32_t xid, std::int64_t now_us, zxid_t zxid) {
  if (conn.requests.empty())
    throw std::logic_error("a reply without a request on connection " + std::to_string(conn.id));
  const auto request = xid == zk::xid_ping ? conn.requests.pop_ping() : conn.requests.pop();
  flow_.remove_requests(conn, 1, request.bytes);
  const auto latency_us = static_cast<std::uint64_t>(std::max<std::int64_t>(now_us - request.arrived_us, 0));
  auto& counters = port_.counters;
  counters.on_latency(latency_us);
  (is_update(request.op) ? counters.updates : counters.reads).add(latency_us);
  counters.operations.add(request.op);
  if (latency_us >= static_cast<std::uint64_t>(port_.opts.slow_request_ms) * 1000)
    record_slow(conn, request, now_us, zxid);
  auto& stats = conn.stats;
  stats.last_op = request.op;
  stats.latency_min_us = std::min(stats.latency_min_us, latency_us);
  stats.latency_max_us = std::max(stats.latency_max_us, latency_us);
  stats.latency_sum_us += latency_us;
  stats.latency_last_us = latency_us;
  ++stats.latency_count;
}

/// The server log gets one a second. `troupe why` gets more, but not all of the thousands that a lost leader delays.
void request_tracker::record_slow(const connection& conn, const unanswered_requests::request& request,
                                  std::int64_t now_us, zxid_t zxid) {
  const bool may_log = slow_log_.is_due(port_.loop.now_ms());
  if (may_log) slow_since_logged_ = 0;
  if (++slow_since_logged_ > max_slow_events) return;
  auto text = fmt::format("{} (operation {}) of {} (session {:#x}) was answered after {} ms",
                          commit::about(request.op).word, static_cast<std::int32_t>(request.op), origin_of(conn),
                          static_cast<std::uint64_t>(conn.session), (now_us - request.arrived_us) / 1000);
  if (zxid != 0 && is_update(request.op)) {
    const auto stages = stages_of(zxid, request.arrived_us, now_us, port_.stats.written, port_.stats.committed);
    text += fmt::format(", zxid {:#x}{}{}", zxid, stages.empty() ? "" : ": ", stages);
  }
  if (may_log) spdlog::warn(fmt::format("{}: {}", port_.opts.port_name(), text));
  port_.stats.events.add(recent_event::kind::slow_request, conn.session, std::move(text));
}

void request_tracker::on_connect_response(connection& conn, jute::reader& response) {
  response.i32();  // protocolVersion
  conn.timeout_ms = response.i32();
  conn.session = response.i64();
  if (conn.asked_session != 0) ++port_.stats.reconnects;
  const auto from = origin_of(conn);
  auto& events = port_.stats.events;
  if (conn.timeout_ms > 0) {
    const char* verb = conn.asked_session != 0 ? "reconnected" : "began";
    events.add(recent_event::kind::session, conn.session,
               fmt::format("{} from {}, timeout {} ms", verb, from, conn.timeout_ms));
  } else if (conn.asked_session != 0) {
    events.add(recent_event::kind::session, conn.asked_session,
               "its client reconnected from " + from + " after the session had expired");
  }
}

}  // namespace troupe::gateway
