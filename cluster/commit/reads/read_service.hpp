#pragma once
/// Answers the requests that need no leader: reads, read-only request types, watches, subscriptions, and the end of a
/// local session. Counts the replies in the memory pool.

#include <cstdint>
#include <memory>
#include <string_view>

#include "cluster/commit/call.hpp"
#include "cluster/commit/clickhouse/features.hpp"
#include "cluster/commit/clients/audit_recorder.hpp"
#include "cluster/commit/clients/connection_table.hpp"
#include "cluster/commit/clients/session_table.hpp"
#include "cluster/commit/tenants/tenant_meters.hpp"
#include "cluster/extension/call_batch.hpp"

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
               subscription_service& subscriptions, const audit_recorder& audit, tenant_meters& meters,
               flow::reply_ledger& ledger)
      : settings_(config),
        types_(std::move(types)),
        clock_(clock),
        replica_(state),
        connections_(connections),
        sessions_(sessions),
        subscriptions_(subscriptions),
        audit_(audit),
        meters_(meters),
        ledger_(ledger) {}

  void fit_to_free_memory(std::size_t free_bytes);
  bool is_read_only(const call_request&) const;
  /// Whether the frame calls a read-only type of a plug-in.
  bool calls_plugin(const connection& client, std::string_view frame) const {
    jute::reader in(frame);
    in.i32();  // xid
    const auto op = static_cast<zk::op>(in.i32());
    const bool may_call =
        op == zk::op::call || op == zk::op::create || op == zk::op::create2 || op == zk::op::create_container;
    return may_call && in.ok() && calls_plugin(client, op, in.rest());
  }
  /// Whether the request is a subscription or a read-only call of a plug-in. The size of these replies cannot be tried out.
  bool may_run_only_once(const connection&, zk::op, std::string_view body) const;
  bool may_have_large_reply(const connection&, zk::op, std::string_view body) const;
  /// Nothing if only the answer can tell the size, and that exceeds `trial_bytes` or may run only once.
  std::optional<std::size_t> estimate_reply_bytes(const connection&, zk::op, std::string_view body,
                                                  std::size_t trial_bytes);
  /// A read behind a write is answered when that write is applied, whatever the pool and the rates allow by then. So both are
  /// charged for the expected reply in advance. Also estimates the work of the read.
  void reserve_reply(connection&, waiting& read);
  /// Like `answer`, for such a read.
  bool answer_reserved(connection&, const waiting& read, effects&);
  /// `creds`: those that the connection had when the request arrived. False if the connection was closed.
  /// A call of a plug-in is only begun here, so it must come from a step of `run_with_calls`.
  bool answer(connection&, const credentials_pointer& creds, std::int32_t xid, zk::op, std::string_view body, effects&);
  /// A further state of a subscription is begun only while the memory for replies has room.
  bool has_states_to_copy() const;
  void copy_states(effects&);
  /// Calls `step()` until it returns false. Each step routes at most one request. The calls of plug-ins among them are one batch.
  template <class Step>
  void run_with_calls(Step step, effects& fx) {
    bool has_more = true;
    const auto until_call = [&] {
      while (has_more && !open_call_) has_more = step();
      return awaited_call();
    };
    extension::run_with_calls(types_.get(), until_call, [&](extension::outcome result) { complete_call(result, fx); });
  }

 private:
  struct open_call;

  bool calls_plugin(const connection&, zk::op, std::string_view body) const;
  /// Whether the request is a read of which only the answer can tell the size.
  bool has_open_ended_reply(const connection&, zk::op, std::string_view body) const;
  std::optional<std::size_t> answer_on_trial(const connection&, zk::op, std::string_view body, std::size_t limit_bytes);
  std::size_t measure_reply(zk::op, std::string_view body) const;
  /// Makes a shared body of the last reply if that is large, and counts the reply. Returns its size.
  std::size_t finish_reply(connection&, std::size_t begin, flow::body_ref, stream_batch&);
  /// Accounts for the reply that begins at `reply_begin` of the stream.
  void on_answered(connection&, const credentials_pointer&, zk::op, std::string_view body, std::size_t reply_begin,
                   flow::body_ref, effects&);
  const extension::call* awaited_call() const;
  void complete_call(const extension::outcome&, effects&);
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
  flow::reply_ledger& ledger_;
  std::shared_ptr<open_call> open_call_;  ///< Null between two requests.
  keeper_znodes keeper_;
  std::size_t reply_limit_bytes_ = SIZE_MAX;
};

}  // namespace troupe::commit
