#pragma once
/// Answers the requests that need no leader: reads, read-only request types, watches, subscriptions, and the end of a
/// local session. Limits how much one step may answer.

#include <cstdint>
#include <memory>
#include <string_view>

#include "cluster/commit/call.hpp"
#include "cluster/commit/clickhouse/features.hpp"
#include "cluster/commit/clients/audit_recorder.hpp"
#include "cluster/commit/clients/connection_table.hpp"
#include "cluster/commit/clients/session_table.hpp"
#include "cluster/commit/tenants/tenant_meters.hpp"

namespace troupe::commit {

/// Whether a request calls a custom request type (call.hpp).
inline bool is_call(const connection& client, zk::op op, std::string_view body) {
  return (op == zk::op::call && on_actor_port(client.id)) || calls(op, body);
}

class read_service {
 public:
  /// `types`: null if there are no request types.
  read_service(const settings& config, std::shared_ptr<const extension::request_types> types, const node_clock& clock,
               replica& state, connection_table& connections, session_table& sessions,
               subscription_service& subscriptions, const audit_recorder& audit, tenant_meters& meters)
      : settings_(config),
        types_(std::move(types)),
        clock_(clock),
        replica_(state),
        connections_(connections),
        sessions_(sessions),
        subscriptions_(subscriptions),
        audit_(audit),
        meters_(meters) {}

  /// Must be called at the start of each event that may answer reads. Renews the connections' reply budgets.
  void begin_step() { ++step_; }
  void fit_to_free_memory(std::size_t free_bytes);
  bool is_read_only(const call_request&) const;
  /// What `answer` will cost (base/work.hpp). Very high if only the answer can tell.
  std::uint64_t estimate_work(const connection&, zk::op, std::string_view body) const;
  /// A read behind a write is answered when that write is applied, whatever the rates allow by then. Its tenants are
  /// therefore charged for the expected reply in advance. Returns those bytes.
  std::uint32_t reserve_reply(const connection& client, zk::op op, std::string_view body) {
    return meters_.accounts.empty() ? 0 : reserve_limited_reply(client, op, body);
  }
  /// Call it before `answer`, which charges the real size.
  void cancel_reservation(const connection& client, const waiting& read) {
    meters_.accounts.refund(client, read.op, read.bytes, read.reserved_bytes);
  }
  /// `creds`: those that the connection had when the request arrived. False if the connection was closed.
  bool answer(connection&, const credentials_pointer& creds, std::int32_t xid, zk::op, std::string_view body, effects&);

 private:
  std::uint32_t reserve_limited_reply(const connection&, zk::op, std::string_view body);
  std::size_t estimate_reply_bytes(const connection&, zk::op, std::string_view body) const;
  bool has_budget(connection&, const stream_batch&) const;
  void answer_call(const connection&, const tree::credentials&, std::int32_t xid, zk::op, std::string_view body,
                   stream_batch&);
  bool answer_other(connection&, std::int32_t xid, zk::op, std::string_view body, effects&);

  const settings& settings_;
  std::shared_ptr<const extension::request_types> types_;
  const node_clock& clock_;
  replica& replica_;
  connection_table& connections_;
  session_table& sessions_;
  subscription_service& subscriptions_;
  const audit_recorder& audit_;
  tenant_meters& meters_;
  keeper_znodes keeper_;
  std::uint64_t step_ = 0;
  std::size_t step_limit_bytes_ = settings_.max_step_bytes;
  std::size_t reply_limit_bytes_ = SIZE_MAX;
};

}  // namespace troupe::commit
