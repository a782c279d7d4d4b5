#pragma once
/// The inside of commit_processor: clients.cpp (what connections send), calls.cpp (request types of one's own),
/// sessions.cpp (handshake, ends of connections), authentication.cpp, local_sessions.cpp, settle.cpp (outcomes back to connections in their order),
/// subscribing.cpp (subscriptions), audit.cpp (what the trail is told), between_leaders.cpp (clients that wait while there is none), asking.cpp (questions to actors in the node),
/// commit_processor.cpp (the surface).

#include <deque>
#include <unordered_map>

#include "cluster/commit/acl_history.hpp"
#include "cluster/commit/commit_processor.hpp"
#include "cluster/commit/connection.hpp"
#include "cluster/commit/handshake.hpp"
#include "cluster/commit/name_windows.hpp"
#include "cluster/commit/preparation.hpp"
#include "cluster/commit/reply.hpp"
#include "cluster/tree/digest_md5.hpp"

namespace troupe::commit {

/// As ids and zxids stand in other lines of the log.
std::string hexadecimal(std::int64_t);

struct commit_processor::impl {
  impl(settings, std::unique_ptr<tree::database>, std::int64_t boot_ms,
       std::shared_ptr<const extension::request_types>);

  using credentials_pointer = std::shared_ptr<const tree::credentials>;

  // ---- clients.cpp
  void on_frame(connection&, std::string_view frame, std::int64_t now_ms, effects&);
  /// Hands a request on to whoever prepares it, and gives it its place in the connection's order.
  void submit(connection&, waiting, std::string_view body, std::int64_t now_ms, effects&);
  /// Answers at once if nothing waits before it, else keeps it. False: the connection is gone.
  bool serve(connection&, std::int32_t xid, zk::op, std::string_view body, effects&);
  /// `creds`: what the connection had when the request came.
  bool answer_locally(connection&, const credentials_pointer& creds, std::int32_t xid, zk::op, std::string_view body,
                      effects&);
  void touch(connection&);
  /// A reply without a body, at once.
  void tell(connection&, std::int32_t xid, zk::err, effects&, bool last = false);
  /// The same behind those that the connection waits for.
  void tell_in_turn(connection&, std::int32_t xid, zk::err, effects&);
  void heard_of(session_id);  ///< a client of another node, or one that is about to be attached here
  /// Leading: prepares a request at once, or keeps it while too much is pending.
  void prepare(const request_view&, const std::shared_ptr<const tree::credentials>&, std::int64_t now_ms, effects&);
  void prepare_now(const request_view&, std::int64_t now_ms, effects&);
  void prepare_kept(effects&);  ///< those for which there is room by now

  void keep_early(connection&, std::string_view frame, effects&);

  // ---- between_leaders.cpp
  /// At each tick since our leader is gone: connections stay, and what they ask waits, but not for ever.
  void wait_for_leader(effects&);
  std::int32_t timeout_of(const connection&) const;  ///< of its session; the least while that is being opened
  /// There is the next one: it gets what the last one has not done. `same`: it is the last one.
  void go_on(bool same, effects&);
  /// Nobody waits any longer: clients go elsewhere.
  void give_up_waiting(effects&);

  // ---- calls.cpp
  /// A request type of one's own, by whatever way: read-only ones are served here, others by the leader.
  void on_call(connection&, std::int32_t xid, zk::op, std::string_view body, std::int64_t now_ms, effects&);
  void answer_call(connection&, const tree::credentials&, std::int32_t xid, zk::op, std::string_view body, effects&);

  // ---- sessions.cpp
  void on_opened(conn_id, std::string_view address, effects&);
  void on_closed(conn_id, effects&);
  void on_connect(connection&, std::string_view frame, std::int64_t now_ms, effects&);
  /// The session of a connection is there: answers its ConnectRequest.
  void welcome(connection&, session_id, std::int32_t timeout_ms, effects&);
  /// The same for one that waited for it, and with it what came behind.
  void establish(connection&, session_id, std::int32_t timeout_ms, effects&);
  void refuse(connection&, effects&);
  /// The early frames of a connection that just became open.
  void replay_early(conn_id, std::int64_t now_ms, effects&);
  void close(connection&, effects&);  ///< the connection is gone after it
  void forget(connection&);           ///< the same, and the stream says it already
  void close_all(effects&);

  // ---- local_sessions.cpp
  /// Opens a session that only this node knows, or gives one back. False: the leader is to be asked.
  bool connect_locally(connection&, const connect_request&, std::int32_t timeout_ms, effects&);
  /// Before a request that creates an ephemeral znode, a local session becomes one that all nodes know. False: it may not.
  bool make_global(connection&, zk::op, std::string_view body, std::int64_t now_ms, effects&);
  void end_local_session(connection&, std::int32_t xid, effects&);
  /// Ends local sessions that were silent for too long; begins to serve readers after so long without a leader.
  void pass_time(std::int64_t wall_ms, effects&);

  // ---- authentication.cpp
  void on_auth(connection&, std::int32_t xid, std::string_view body, effects&);
  /// One step of an exchange (digest_md5.hpp).
  void on_sasl(connection&, std::int32_t xid, std::string_view body, effects&);
  /// Its client has shown a certificate for this name.
  void on_certificate(connection&, std::string_view subject, effects&);
  /// False: it has too many.
  bool add_identity(connection&, zk::id, effects&);
  /// By one of the schemes that the configuration enforces, if any.
  bool is_authenticated(const connection&) const;

  // ---- audit.cpp: called only if the settings ask for it
  /// A write was answered. `answer`: the body of one that left no transaction.
  void note(const connection&, const waiting&, zk::err, std::string_view answer, effects&);
  void note_refusal(const connection&, const credentials_pointer&, zk::op, std::string_view body, zk::err, effects&);
  void note_sign_in(const connection&, std::string_view scheme, bool good, effects&);  ///< also if they do not
  void note_ephemerals(session_id,
                       effects&);  ///< that went with their session, by the transaction that was applied last

  // ---- settle.cpp
  void apply(const log_record&, effects&);
  void leave_to_other_node(session_id, node_id origin, effects&);
  void check_level() const;  ///< throws, with a sentence for the log, if our release does not know the ensemble's
  /// What `applied` holds, to the stream and the session tracker. `before`: the transaction in front of this one.
  void publish(const log_record&, zxid_t before, effects&);
  void settle_transaction(std::uint64_t id, zxid_t, std::string_view result, effects&);
  void settle_reply(const reply_only&, effects&);
  void release_replies(effects&);
  void write_members(jute::writer&) const;
  /// The reply to entry `number` of the connection's queue is known: payload behind the frame's length by `write`.
  template <class F>
  void answer(connection&, std::uint64_t number, bool last, effects&, F&& write);
  void answer_with(connection&, std::uint64_t number, std::int32_t xid, zk::err, std::string_view body, effects&);
  /// Sends what is answered and serves what is local, up to the first request that still waits.
  void drain(connection&, effects&);
  /// Entry `number` needs no reply.
  void skip(connection&, std::uint64_t number, effects&);

  // ---- asking.cpp
  void ask(connection&, std::int32_t xid, std::string_view body, effects&);
  void settle_question(std::uint64_t id, zk::err, std::string_view body, effects&);

  // ---- subscribing.cpp
  /// False: the connection is gone.
  bool subscribe(connection&, std::int32_t xid, std::string_view body, effects&);
  void unsubscribe(connection&, std::int32_t xid, std::string_view body, effects&);
  void drop_subscription(connection&, std::int64_t number);
  void state_wanted(conn_id, std::int64_t number, std::uint64_t serial, effects&);

  connection* find(conn_id id) {
    auto it = connections.find(id);
    return it == connections.end() ? nullptr : &it->second;
  }

  settings cfg;
  std::unique_ptr<tree::database> db;
  role current = role::looking;
  std::shared_ptr<const extension::request_types> types;
  name_windows listed;  ///< of `db`, for those who read
  preparation preparing;
  std::deque<std::pair<node_id, forwarded_request>> kept;  ///< leading: those that wait for room, by their origins
  std::unordered_map<conn_id, connection> connections;
  std::unordered_map<session_id, conn_id> attached;  ///< sessions whose client is connected here
  pending_requests pending;
  std::deque<reply_only> held;  ///< outcomes whose `after` is not applied yet
  session_id next_session;
  epoch_t served_epoch = 0;      ///< the last one
  bool between_leaders = false;  ///< we had one, and clients wait for the next
  std::uint64_t touch_round = 1;
  zxid_t summed = 0;  ///< where the tree was summed up at the last tick
  std::vector<session_id> touched;
  std::vector<tree::applied_change> applied;
  std::size_t subscriptions = 0, subscription_path_bytes = 0;  ///< of all connections
  std::uint64_t last_subscription = 0;                         ///< serial
  std::uint64_t step = 0;                                      ///< number of this one, of those that may answer reads
  std::int64_t now_ms = 0;                                     ///< of the last step that had a clock
  std::int64_t ticked_ms = now_ms;                             ///< of the last tick
  acl_history acls;
  std::size_t persistent_watchers = 0;  ///< connections that may have a persistent watch
  std::uint64_t nonces = 0;             ///< that were given out
  /// Data of /zookeeper/config as long as nobody has changed who belongs to the ensemble. Empty: they are in the tree.
  std::string configured_members;

  struct local_session {
    std::int32_t timeout_ms = 0;
    std::int64_t heard_ms = 0;  ///< of its client, by `uptime_ms`
  };
  std::unordered_map<session_id, local_session> local;
  bool read_only = false;            ///< there is no leader: those who are content to read are served all the same
  std::int64_t uptime_ms = 0;        ///< goes on whatever the clock is set to
  std::int64_t since_ms = 0;         ///< of our role, by `uptime_ms`
  std::int64_t stood_still_ms = -1;  ///< when this node went on after a pause, by `uptime_ms`
};

}  // namespace troupe::commit
