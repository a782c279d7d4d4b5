#pragma once
/// Decides who handles each frame of a client.
///
/// A frame is deferred, and every later frame of its connection with it, during the handshake, between two leaders, when
/// the step's budget of work is spent, and while many reads wait behind a write of that connection. Such reads must all
/// be answered in the step that applies the write, because they must not see the next one. Pings overtake.
/// A read that needs a fresher tree or memory is deferred too, so that no later write of its connection can be applied before it.
/// A frame that waits for none of these may still wait for a tenant's rate (tenants/throttle.hpp).
/// A read-only call of a plug-in is always deferred, so that the calls of all connections run as one batch.

#include <cstdint>
#include <string_view>

#include "base/work.hpp"
#include "cluster/commit/clients/authenticator.hpp"
#include "cluster/commit/clients/session_opener.hpp"
#include "cluster/commit/pipeline/actor_questions.hpp"
#include "cluster/commit/pipeline/memory_wait.hpp"
#include "cluster/commit/pipeline/proposal_wait.hpp"
#include "cluster/commit/pipeline/read_barrier.hpp"
#include "cluster/commit/pipeline/reply_sequencer.hpp"
#include "cluster/commit/pipeline/way_back.hpp"
#include "cluster/commit/pipeline/write_submitter.hpp"
#include "cluster/commit/tenants/throttle.hpp"

namespace troupe::commit {

class request_router {
 public:
  struct handlers {
    session_opener& opener;
    authenticator& authentication;
    read_service& reads;
    reply_sequencer& replies;
    write_submitter& writes;
    actor_questions& questions;
    read_barrier& barrier;
    proposal_wait& proposals;
    throttle& tenants;
    memory_wait& memory;
    way_back& returning;
  };

  request_router(const service_state& service, const replica& state, connection_table& connections,
                 session_table& sessions, const audit_recorder& audit, const work_budget& budget, handlers targets)
      : service_(service),
        replica_(state),
        connections_(connections),
        sessions_(sessions),
        audit_(audit),
        budget_(budget),
        to_(targets) {}

  void on_frame(connection&, std::string_view frame, effects&);
  /// Routes the deferred frames of the connection again, in their order, for its share of a step.
  void resume(connection&, effects&);
  /// Resumes the scheduled connections in turn, until the budget is spent.
  void resume_scheduled(effects&);
  /// Whether a call was deferred since the last `resume_scheduled`.
  bool has_new_calls() const { return has_new_calls_; }
  void resume_waiting_for_memory(effects&);
  /// Whether the first deferred frame waits for nothing but a turn or a rate. Holds a read that needs a fresher tree.
  bool may_route_first(connection&, effects&);
  void route_first(connection&, effects&);

 private:
  /// Whether its next frame has to wait for another event, and not only for a turn.
  bool is_blocked(const connection&) const;
  frame_arrival arrival_now() const { return {to_.barrier.next_round(), to_.proposals.last_proposed()}; }
  /// Holds the connection and returns true if the frame is a read or a ConnectRequest that has to wait for a fresher tree.
  /// Also returns true for a write that has to wait for a read behind an `ask`, for one read too many behind a write, and for
  /// a read-only call of a plug-in behind any request in flight.
  bool hold_read(connection&, std::string_view frame, frame_arrival);
  /// The same for a write during the hold of `troupe migrate back`.
  bool hold_write(connection& client, std::string_view frame, effects& fx) {
    return replica_.hold() && to_.returning.delays(client, frame, fx);
  }
  bool hold_connect_request(connection&, std::string_view frame);
  bool is_linearizable_read(const connection&, zk::op, std::string_view body) const;
  void refuse_linearizable_read(connection&, std::int32_t xid, effects&);
  /// Routes the next deferred frame of a connection whose turn began at `work_before`. False if that turn is over.
  bool route_next(conn_id, std::uint64_t work_before, effects&);
  void route_deferred(connection&, effects&);
  void route(connection&, std::string_view frame, effects&);
  void defer(connection&, std::string_view frame, effects&);
  void on_request(connection&, std::int32_t xid, zk::op, std::string_view body, effects&);
  void on_ask(connection&, waiting&&, std::string_view body, effects&);
  void on_call(connection&, std::int32_t xid, zk::op, std::string_view body, effects&);
  void on_write(connection&, waiting&& request, std::string_view body, effects&);

  const service_state& service_;
  const replica& replica_;
  connection_table& connections_;
  session_table& sessions_;
  const audit_recorder& audit_;
  const work_budget& budget_;
  handlers to_;
  bool has_new_calls_ = false;
};

}  // namespace troupe::commit
