#pragma once
/// Answers the writes of this node's clients when their transaction is applied, or when the leader reports an outcome
/// without a transaction.

#include <cstdint>
#include <deque>
#include <string_view>
#include <vector>

#include "cluster/commit/clients/audit_recorder.hpp"
#include "cluster/commit/clients/session_opener.hpp"
#include "cluster/commit/pipeline/recent_results.hpp"
#include "cluster/commit/pipeline/refused_writes.hpp"
#include "cluster/commit/pipeline/reply_sequencer.hpp"
#include "cluster/commit/pipeline/request_router.hpp"

namespace troupe::commit {

class write_completer {
 public:
  write_completer(const replica& state, connection_table& connections, pending_requests& pending,
                  const audit_recorder& audit, session_opener& opener, reply_sequencer& replies, request_router& router,
                  read_barrier& barrier, refused_writes& refused, const recent_results& results,
                  const work_budget& budget)
      : replica_(state),
        connections_(connections),
        pending_(pending),
        audit_(audit),
        opener_(opener),
        replies_(replies),
        router_(router),
        barrier_(barrier),
        refused_(refused),
        results_(results),
        budget_(budget) {}

  void before_apply(std::uint64_t id, effects& fx) { refused_.before_completion(id, fx); }
  /// The replica has just applied the transaction of request `id`. `result`: the reply of a request type.
  void on_applied(std::uint64_t id, std::string_view result, effects&);
  /// Tells a client of the actor port that its call will never be applied, and closes the connection after that reply. The caller must
  /// not send a later write of the connection to the leader.
  void on_interrupted_call(connection&, std::uint64_t number, effects&);
  void on_outcomes(std::vector<reply_only>, effects&);
  /// Answers the outcomes whose `after` is applied by now. An earlier answer could show a client a state that its node
  /// does not have yet. Each releases the reads behind it, so the budget may leave some for the next step.
  void release_outcomes(effects& fx) {
    while (is_outcome_due() && !budget_.is_spent()) release_first_outcome(fx);
  }
  bool is_outcome_due() const { return !outcomes_.empty() && outcomes_.front().after <= replica_.zxid(); }
  void drop_outcomes() { outcomes_.clear(); }

 private:
  void release_first_outcome(effects&);
  void complete_session_request(connection&, std::uint64_t number, zk::err, effects&);
  void write_members(jute::writer&) const;
  void write_settlement(jute::writer&, session_id, const waiting& request) const;

  const replica& replica_;
  connection_table& connections_;
  pending_requests& pending_;
  const audit_recorder& audit_;
  session_opener& opener_;
  reply_sequencer& replies_;
  request_router& router_;
  read_barrier& barrier_;
  refused_writes& refused_;
  const recent_results& results_;
  const work_budget& budget_;
  std::deque<reply_only> outcomes_;
};

}  // namespace troupe::commit
