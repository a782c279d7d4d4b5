#pragma once
/// Gives a connection its session: answers the ConnectRequest, and upgrades a local session to a global one.

#include <string_view>

#include "cluster/commit/clients/connection_table.hpp"
#include "cluster/commit/clients/session_table.hpp"
#include "cluster/commit/handshake.hpp"
#include "cluster/commit/pipeline/service_state.hpp"
#include "cluster/commit/pipeline/write_submitter.hpp"

namespace troupe::commit {

class session_opener {
 public:
  session_opener(const settings& config, const service_state& service, const replica& state,
                 connection_table& connections, session_table& sessions, write_submitter& writes)
      : settings_(config),
        service_(service),
        replica_(state),
        connections_(connections),
        sessions_(sessions),
        writes_(writes),
        standalone_(config.alone) {}

  void on_members(const zab::membership&);

  /// Answers at once, or asks the leader. In that case `on_leaders_answer` follows.
  void on_connect_request(connection&, std::string_view frame, effects&);
  /// Sends the ConnectResponse. Returns false if the connection is refused, and so closed.
  bool on_leaders_answer(connection&, zk::err, effects&);

  enum class upgrade_result { proceed, forbidden, connection_closed };
  /// Before a write of a local session: makes the session global if the write may create an ephemeral znode.
  upgrade_result upgrade_if_needed(connection&, zk::op, std::string_view body, effects&);

 private:
  void accept(connection&, session_id, std::int32_t timeout_ms, effects&);
  /// Reports the session as expired, and closes the connection.
  void refuse(connection&, effects&);
  void refuse_to_resume(connection&, const connect_request&, effects&);
  bool may_be_pending(zxid_t) const;
  /// False if the leader must be asked.
  bool connect_without_leader(connection&, const connect_request&, std::int32_t timeout_ms, effects&);
  void accept_local(connection&, session_id, std::int32_t timeout_ms, effects&);
  bool submit(connection&, const session_request&, effects&);

  const settings& settings_;
  const service_state& service_;
  const replica& replica_;
  connection_table& connections_;
  session_table& sessions_;
  write_submitter& writes_;
  bool standalone_;  ///< this node is the only member; learners that are not members may follow it
};

}  // namespace troupe::commit
