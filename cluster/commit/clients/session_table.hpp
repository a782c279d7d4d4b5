#pragma once
/// What this node knows of sessions beyond the tree: new ids, signs of life for the session tracker, and local sessions.
///
/// A local session is known only to this node, which also expires it. Read-only clients get one while there is no
/// quorum. With `local-sessions`, new clients get one until they create an ephemeral znode.

#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cluster/commit/clients/connection_table.hpp"
#include "cluster/commit/pipeline/node_clock.hpp"
#include "cluster/commit/pipeline/replica.hpp"
#include "cluster/session/password.hpp"

namespace troupe::commit {

class session_table {
 public:
  session_table(const settings&, const node_clock&, const replica&, connection_table&);

  /// The id for a new session of this connection.
  session_id next_id(const connection&);
  /// The secret password for a new session with this id.
  session::optional_secret new_secret(session_id) const;
  /// What a connect response gives the client of a session that this node knows.
  session::password_bytes password_for_client(session_id) const;
  /// If this node does not know the session yet, true means only that the password may be right.
  bool has_password(session_id, std::string_view password) const;
  /// Whether the connection may take the session over: it has the password, and the identity to which the session is bound.
  bool may_resume(const connection&, session_id, std::string_view password) const;
  /// The minimum timeout while the session is being opened.
  std::int32_t timeout_ms_of(const connection&) const;

  /// The connection's client has shown a sign of life.
  void touch(connection& client) {
    client.last_heard_ms = clock_.uptime_ms();
    if (client.touch_round != touch_round_ && client.session) touch_first_in_round(client);
  }
  /// The same for a session that is connected to another node, or is about to be attached here.
  void touch(session_id session) {
    if (session && (touched_.empty() || touched_.back() != session)) touched_.push_back(session);
  }
  /// The global sessions that were touched since the last call.
  std::vector<session_id> take_touched();
  void clear_touched() { touched_.clear(); }

  bool is_local(session_id session) const { return local_.contains(session); }
  std::size_t local_count() const { return local_.size(); }
  /// Opens a local session, or renews one with another timeout. A renewed session keeps its password.
  void put_local(session_id, std::int32_t timeout_ms);
  void erase_local(session_id session) { local_.erase(session); }
  std::int32_t local_timeout_ms(session_id session) const { return local_.at(session).timeout_ms; }
  session::optional_secret local_secret(session_id id) const { return local_.at(id).secret; }
  /// Ends the local sessions that were silent for longer than their timeout, and closes their connections.
  void expire_local(effects&);

 private:
  struct local_session {
    std::int32_t timeout_ms = 0;
    std::int64_t last_heard_ms = 0;  ///< uptime
    session::optional_secret secret{};
  };

  void touch_first_in_round(connection&);

  const settings& settings_;
  const node_clock& clock_;
  const replica& replica_;
  connection_table& connections_;
  session_id next_id_;
  std::uint32_t next_bound_serial_;
  std::uint64_t touch_round_ = 1;  ///< counts the calls of take_touched: a connection is reported once per round
  std::vector<session_id> touched_;
  std::unordered_map<session_id, local_session> local_;
};

}  // namespace troupe::commit
