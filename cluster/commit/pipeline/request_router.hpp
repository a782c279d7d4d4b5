#pragma once
/// Decides who handles each frame of a client. Frames that arrive during the handshake or between two leaders are
/// deferred.

#include <cstdint>
#include <string_view>

#include "cluster/commit/clients/authenticator.hpp"
#include "cluster/commit/clients/session_opener.hpp"
#include "cluster/commit/pipeline/actor_questions.hpp"
#include "cluster/commit/pipeline/reply_sequencer.hpp"
#include "cluster/commit/pipeline/write_submitter.hpp"

namespace troupe::commit {

class request_router {
 public:
  struct handlers {
    session_opener& opener;
    authenticator& authentication;
    const read_service& reads;
    reply_sequencer& replies;
    write_submitter& writes;
    actor_questions& questions;
  };

  request_router(const service_state& service, const replica& state, connection_table& connections,
                 session_table& sessions, const audit_recorder& audit, handlers targets)
      : service_(service),
        replica_(state),
        connections_(connections),
        sessions_(sessions),
        audit_(audit),
        to_(targets) {}

  void on_frame(connection&, std::string_view frame, effects&);
  /// Routes the deferred frames of the connection again, in their order.
  void resume(connection&, effects&);

 private:
  void defer(connection&, std::string_view frame, effects&);
  void on_request(connection&, std::int32_t xid, zk::op, std::string_view body, effects&);
  void on_call(connection&, std::int32_t xid, zk::op, std::string_view body, effects&);
  void on_write(connection&, waiting&& request, std::string_view body, effects&);

  const service_state& service_;
  const replica& replica_;
  connection_table& connections_;
  session_table& sessions_;
  const audit_recorder& audit_;
  handlers to_;
};

}  // namespace troupe::commit
