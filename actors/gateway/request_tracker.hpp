#pragma once
/// Matches replies with their requests. It releases the request's share of flow control, records latencies and slow
/// requests, and learns a connection's session from its first reply.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "actors/gateway/connection.hpp"
#include "actors/gateway/port_context.hpp"

namespace troupe::gateway {

class request_tracker {
 public:
  request_tracker(port_context& port, flow_control& flow) : port_(port), flow_(flow) {}

  /// `frame` includes its length.
  void on_reply(connection&, std::string_view frame, const flow::shared_body&, std::int64_t now_us);
  /// The reply is ready, but follows later, after the notifications of a subscription.
  void on_reply_held(connection&, std::int64_t now_us);

 private:
  /// `zxid` is that of the transaction that the request became, or 0.
  void complete(connection&, std::int32_t xid, std::int64_t now_us, zxid_t);
  void record_slow(const connection&, const unanswered_requests::request&, std::int64_t now_us, zxid_t);
  void on_connect_response(connection&, jute::reader&);

  port_context& port_;
  flow_control& flow_;
  io::rate_limit slow_log_;
  std::size_t slow_since_logged_ = 0;
};

}  // namespace troupe::gateway
