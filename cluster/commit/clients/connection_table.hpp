#pragma once
/// The client connections of this node, and which session is attached to which.
///
/// Closing a connection destroys its `connection`. Functions that may close one and whose caller goes on return false
/// in that case.

#include <algorithm>
#include <deque>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "cluster/commit/commit_processor.hpp"
#include "cluster/commit/connection.hpp"
#include "cluster/commit/reads/subscription_service.hpp"
#include "cluster/commit/reply.hpp"

namespace troupe::commit {

enum class after_reply : bool { keep_open, close };

class connection_table {
 public:
  explicit connection_table(subscription_service& subscriptions) : subscriptions_(subscriptions) {}

  connection* find(conn_id id) {
    const auto found = connections_.find(id);
    return found == connections_.end() ? nullptr : &found->second;
  }
  /// Null if the session's client is not connected to this node.
  connection* find_by_session(session_id session) {
    const auto found = attached_.find(session);
    return found == attached_.end() ? nullptr : find(found->second);
  }
  /// Sorted, so that the simulator sees the same order in every run.
  template <class Predicate>
  std::vector<conn_id> ids_where(Predicate matches) const {
    std::vector<conn_id> ids;
    for (const auto& [id, client] : connections_)
      if (matches(client)) ids.push_back(id);
    std::sort(ids.begin(), ids.end());
    return ids;
  }
  std::vector<std::pair<conn_id, session_id>> sessions() const;

  void open(conn_id, std::string_view address, std::int64_t uptime_ms, effects&);
  /// Closes the connection that the session had before, if any.
  void attach(connection&, session_id, effects&);
  /// Also informs the watch notifier, which checks events against the credentials.
  static void set_credentials(connection&, tree::credentials, effects&);

  /// Sends a frame at once, regardless of the connection's request order. `write(jute::writer&)` makes the payload.
  template <class Write>
  void send(connection& client, after_reply then, effects& fx, Write&& write) {
    append_reply(fx.stream, client.id, then == after_reply::close, write);
    if (then == after_reply::close) erase(client);
  }
  /// The same for a reply without a body.
  void send_status(connection& client, std::int32_t xid, zxid_t zxid, zk::err error, after_reply then, effects& fx) {
    send(client, then, fx, [&](jute::writer& out) { write_reply_header(out, xid, zxid, error); });
  }
  /// The same for a complete frame, with its length.
  void send_frame(connection&, std::string_view frame, after_reply, effects&);

  void close(connection&, effects&);
  /// Closes the connection, and logs the reason and the remedy.
  void close_for(std::string_view reason, connection&, effects&);
  /// Closes the connection and returns false if no request of this size may wait any more.
  bool require_room(connection& client, std::size_t bytes, effects& fx) {
    if (client.has_room_for(bytes)) return true;
    close_for("its waiting requests and replies exceed 128 MiB; send fewer requests at once", client, fx);
    return false;
  }
  void close_all(effects&);
  /// The gateway has lost the connection.
  void on_closed(conn_id, effects&);

  /// Puts the connection at the end of the line of those whose deferred frames wait for a turn.
  void schedule(connection& client) {
    if (!std::exchange(client.is_scheduled, true)) scheduled_.push_back(client.id);
  }
  /// Ends the hold on the connection's next read, if the connection is still open.
  void release(conn_id id) {
    auto* client = find(id);
    if (!client) return;
    client->is_held = false;
    schedule(*client);
  }
  bool any_scheduled() const { return !scheduled_.empty(); }
  /// Takes the first connection out of that line. Null if it has been closed.
  connection* take_scheduled();

  /// The connection has asked for a persistent watch. Removing the watch does not undo this.
  void mark_persistent_watcher(connection&);
  bool has_persistent_watchers() const { return persistent_watchers_ > 0; }

 private:
  void erase(connection&);

  subscription_service& subscriptions_;
  std::unordered_map<conn_id, connection> connections_;
  std::unordered_map<session_id, conn_id> attached_;
  std::deque<conn_id> scheduled_;
  std::size_t persistent_watchers_ = 0;
};

}  // namespace troupe::commit
