#include "cluster/commit/pipeline/transaction_applier.hpp"

#include "base/work.hpp"
#include "schema/flat_message.hpp"

namespace troupe::commit {

void transaction_applier::apply(const log_record& record, effects& fx) {
  count_work(6 + work_of_bytes(record.payload.size()) / 4);
  wire::flat_message message(record.payload);
  const auto transaction = message.get<wire::Transaction>();
  const auto origin = transaction.getOriginNode();
  if (origin == self_) completer_.before_apply(transaction.getRequestId(), fx);
  const auto previous = replica_.zxid();
  replica_.apply(record.zxid, transaction, fx.tree_sums);
  results_.on_applied(transaction);
  if (service_.leads()) preparation_.applied();
  if (replica_.applied_member_change()) preparation_.ensemble.changing = false;
  // A client must see the event of a watch before any reply that shows the change.
  publisher_.publish(record, previous, fx.stream);
  const auto requester = origin == self_ ? pending_.peek(transaction.getRequestId()).conn : conn_id{0};
  audit_.record_session_end(transaction.getSession(), replica_.applied(), fx);
  disconnect_if_moved(transaction.getSession(), origin, fx);
  apply_session_changes(requester, fx);
  if (requester) completer_.on_applied(transaction.getRequestId(), wire::view(transaction.getResult()), fx);
  completer_.release_outcomes(fx);
}

/// A write through another node shows that the client has left this node, even if its connection still looks open. The
/// connection is closed, so that a failover cannot resend its older writes after the newer ones, or after a `settle`.
void transaction_applier::disconnect_if_moved(session_id session, node_id origin, effects& fx) {
  if (session == 0 || origin == 0 || origin == self_) return;
  if (auto* client = connections_.find_by_session(session)) connections_.close(*client, fx);
}

void transaction_applier::apply_session_changes(conn_id requester, effects& fx) {
  using kind = tree::applied_change::kind;
  for (const auto& change : replica_.applied()) {
    if (change.what == kind::session_opened) fx.sessions.push_back({change.session, change.timeout_ms, true});
    if (change.what != kind::session_closed) continue;
    fx.sessions.push_back({change.session, 0, false});
    if (service_.leads()) preparation_.forget_owner(change.session);
    // The connection that asked for the close gets its reply first.
    auto* client = connections_.find_by_session(change.session);
    if (client && client->id != requester) connections_.close(*client, fx);
  }
}

}  // namespace troupe::commit
