#pragma once
/// The steps for one committed transaction, in the order that clients rely on: change the tree, publish the changes,
/// disconnect the sessions that ended or moved, and only then answer.

#include "cluster/commit/pipeline/change_publisher.hpp"
#include "cluster/commit/pipeline/write_completer.hpp"

namespace troupe::commit {

class transaction_applier {
 public:
  transaction_applier(node_id self, const service_state& service, replica& state, preparation& preparer,
                      connection_table& connections, const pending_requests& pending, const audit_recorder& audit,
                      change_publisher& publisher, recent_results& results, write_completer& completer)
      : self_(self),
        service_(service),
        replica_(state),
        preparation_(preparer),
        connections_(connections),
        pending_(pending),
        audit_(audit),
        publisher_(publisher),
        results_(results),
        completer_(completer) {}

  void apply(const log_record&, effects&);

 private:
  void disconnect_if_moved(session_id, node_id origin, effects&);
  /// `requester`: the connection on this node that asked for the transaction, or 0.
  void apply_session_changes(conn_id requester, effects&);

  node_id self_;
  const service_state& service_;
  replica& replica_;
  preparation& preparation_;
  connection_table& connections_;
  const pending_requests& pending_;
  const audit_recorder& audit_;
  change_publisher& publisher_;
  recent_results& results_;
  write_completer& completer_;
};

}  // namespace troupe::commit
