#pragma once
/// Applies the tenants' rates and their limits on connections. The request router asks it last, when a frame waits for
/// nothing else, so that the reply to one read is charged before the next read is admitted. The frames of a throttled
/// connection stay among its deferred frames. Throttled connections take turns, one frame each.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/work.hpp"
#include "cluster/commit/clients/connection_table.hpp"
#include "cluster/commit/clients/session_table.hpp"
#include "cluster/commit/tenants/limit_source.hpp"
#include "cluster/commit/tenants/tenant_meters.hpp"

namespace troupe::commit {

class request_router;

class throttle {
 public:
  enum class verdict : std::uint8_t { pass, wait, closed };

  throttle(const settings& config, const node_clock& clock, const replica& state, connection_table& connections,
           session_table& sessions, tenant_meters& meters, const work_budget& budget)
      : settings_(config),
        clock_(clock),
        replica_(state),
        connections_(connections),
        sessions_(sessions),
        meters_(meters),
        budget_(budget),
        source_(config.limits) {}

  /// For the next frame of a connection that is not throttled. After `wait` it is throttled, and the frame must be deferred.
  verdict admit(connection& client, std::string_view frame, effects& fx) {
    return meters_.accounts.empty() ? verdict::pass : admit_limited(client, frame, fx);
  }
  /// For each frame that is deferred while its connection is throttled.
  void count_delay(const connection&, std::string_view frame);
  /// Routes the frames whose tenants have tokens again, unless the last round was a moment ago.
  void release(request_router& router, effects& fx) {
    if (!held_.empty()) release_if_time(router, fx);
  }
  /// Whether the last round has left frames that may not lack tokens.
  bool is_round_due() const { return is_round_due_; }
  void run_round(request_router&, effects&);
  /// Something else that a throttled connection has waited for may be over.
  void on_resumed(conn_id);
  /// The gateway reports this for every connection, also for one that the commit processor has closed.
  void on_closed(conn_id);
  void on_tick(effects&);

  void set_configured_limits(tenant_limits, effects&);
  /// Call it when the tree may have changed.
  void update_limits(effects&);
  tenant_report report() const;

 private:
  /// About the first deferred frame of a throttled connection.
  struct held_frame {
    std::int64_t waits_since_ms = 0;       ///< uptime
    std::optional<tenant_numbers> unpaid;  ///< tenants not yet charged; unset before its first turn
    bool missed_turn = false;              ///< it waited for something else than a rate
  };

  verdict admit_limited(connection&, std::string_view frame, effects&);
  /// `held` is null if the connection is not throttled.
  verdict judge(connection&, std::string_view frame, held_frame* held, effects&);
  /// True if all tenants of the request have now been charged.
  bool charge_held(const connection&, zk::op, std::string_view body, held_frame&);
  bool enroll(connection&, effects&);
  void release_if_time(request_router&, effects&);
  verdict release_one(conn_id, request_router&, effects&);

  const settings& settings_;
  const node_clock& clock_;
  const replica& replica_;
  connection_table& connections_;
  session_table& sessions_;
  tenant_meters& meters_;
  const work_budget& budget_;
  limit_source source_;
  std::unordered_map<conn_id, held_frame> held_;
  std::deque<conn_id> turns_;     ///< the keys of `held_`, the longest wait first; may contain closed connections
  std::int64_t released_ms_ = 0;  ///< wall clock
  bool is_round_due_ = false;
  std::uint64_t delayed_requests_ = 0;
  std::uint64_t closed_connections_ = 0;
};

}  // namespace troupe::commit
