#pragma once
/// Stands before the request router. It holds the frames of a connection while one of its tenants is over a rate, and routes
/// them later in their order. Pings pass, so a throttled client keeps its connection and its session. Throttled
/// connections take turns, one frame each.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cluster/commit/pipeline/request_router.hpp"
#include "cluster/commit/tenants/limit_source.hpp"
#include "cluster/commit/tenants/tenant_meters.hpp"

namespace troupe::commit {

class throttle {
 public:
  throttle(const settings& config, const node_clock& clock, const replica& state, connection_table& connections,
           session_table& sessions, tenant_meters& meters, request_router& router)
      : settings_(config),
        clock_(clock),
        replica_(state),
        connections_(connections),
        sessions_(sessions),
        meters_(meters),
        router_(router),
        source_(config.limits) {}

  /// True: the caller routes the frame now. False: the frame is held, or the connection was closed.
  bool admit(connection& client, std::string_view frame, effects& fx) {
    if (client.phase != connection::state::open) return true;
    meters_.top.on_request(*client.creds, frame);
    return (meters_.accounts.empty() && held_.empty()) || admit_limited(client, frame, fx);
  }
  /// Routes the held frames whose tenants have tokens again.
  void release(effects& fx) {
    if (!held_.empty()) release_due(fx);
  }
  /// The gateway reports this for every connection, also for one that the commit processor has closed.
  void on_closed(conn_id);
  void on_tick(effects&);

  void set_configured_limits(tenant_limits, effects&);
  /// Call it when the tree may have changed.
  void update_limits(effects&);
  tenant_report report() const;

 private:
  enum class verdict : std::uint8_t { pass, wait, closed };
  struct held_frames {
    std::deque<std::string> frames;
    std::size_t bytes = 0;
    std::int64_t waits_since_ms = 0;       ///< uptime, for the first frame
    std::optional<tenant_numbers> unpaid;  ///< tenants not yet charged for the first frame; unset before its first turn
  };

  bool admit_limited(connection&, std::string_view frame, effects&);
  /// `held` is null for a frame that has just arrived.
  verdict judge(connection&, std::string_view frame, held_frames* held, effects&);
  /// True if all tenants of the first held frame have now been charged.
  bool charge_held(const connection&, held_frames&);
  bool enroll(connection&, effects&);
  void hold(connection&, std::string_view frame, effects&);
  void release_due(effects&);
  verdict release_one(conn_id, effects&);

  const settings& settings_;
  const node_clock& clock_;
  const replica& replica_;
  connection_table& connections_;
  session_table& sessions_;
  tenant_meters& meters_;
  request_router& router_;
  limit_source source_;
  std::unordered_map<conn_id, held_frames> held_;
  std::deque<conn_id> turns_;     ///< the keys of `held_`, the longest wait first; may contain closed connections
  std::int64_t released_ms_ = 0;  ///< wall clock
  std::uint64_t delayed_requests_ = 0;
  std::uint64_t closed_connections_ = 0;
};

}  // namespace troupe::commit
