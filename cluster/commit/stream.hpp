#pragma once
/// What flows through a node, in batches: requests from the gateway to the commit processor, one ordered stream from
/// there to the watch notifier, deliveries from there to the gateway.
///
/// The one stream is what keeps ZooKeeper's promise that a client sees a watch event before any reply that shows the
/// change: replies, watch registrations and changes stand in it in the order in which they happened.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/commit/path_acls.hpp"
#include "cluster/commit/returned_watches.hpp"
#include "cluster/flow/shared_body.hpp"
#include "cluster/tree/acl.hpp"
#include "schema/bytes.hpp"
#include "schema/ids.hpp"
#include "schema/zookeeper.hpp"

namespace troupe {

/// A batch of what connections sent: one for all that a wake-up of the I/O thread brought.
struct request_batch {
  enum class kind : std::uint8_t {
    opened,       ///< bytes: the peer's address as text, without port
    frame,        ///< bytes: one frame without its length. The first one of a connection is its ConnectRequest
    closed,       ///< the connection is gone
    alive,        ///< its client shows life, but its frames have to wait, and among them may be pings
    certificate,  ///< behind `opened`. bytes: the subject of the certificate that its client has shown
    sent,         ///< `sent_bytes` of its replies have left the node
  };
  struct item {
    conn_id conn = 0;
    kind what = kind::frame;
    std::uint32_t at = 0, size = 0;  ///< in bytes
    std::uint32_t sent_bytes = 0;
  };
  std::string bytes;
  std::vector<item> items;
  std::string_view view(const item& i) const { return {bytes.data() + i.at, i.size}; }
  void add_sent(conn_id conn, std::size_t count) {
    items.push_back({conn, kind::sent, 0, 0, static_cast<std::uint32_t>(count)});
  }
};

/// A watch of the first two is used up by its first event. The others last as long as their connection: `persistent`
/// is told of its znode and of its children, `persistent_recursive` of the znode and everything below it.
enum class watch_table : std::uint8_t { data, child, persistent, persistent_recursive };
inline constexpr std::size_t watch_tables = 4;
/// A set of tables: bit N is table N.
using watch_table_set = std::uint8_t;
constexpr watch_table_set only(watch_table t) { return static_cast<watch_table_set>(1u << static_cast<unsigned>(t)); }

/// In order of happening.
struct stream_item {
  enum class kind : std::uint8_t {
    reply,       ///< bytes: one frame, length included, for conn; only its header if `index` names a body
    last_reply,  ///< the same, then close the connection
    close,       ///< close conn; nothing more for it
    watch,       ///< conn leaves a watch in `table` at path (text). With `refusable`, the reply is the next item
    find_watch,  ///< the reply that begins at `index` in bytes becomes an error unless conn has a watch at path in `tables`
    drop_watch,  ///< the same, and these watches go
    event,       ///< an event for conn alone: setWatches found a change. path (text), event, zxid
    change,      ///< a znode changed: path (text), event (created, deleted, data changed), zxid, acl, parent_acl
    identity,    ///< conn's credentials are now creds[index]
    closed,      ///< the gateway lost conn: drop its watches
    // Of subscriptions. Their `index` is into subscriptions (transaction: into transactions), zxid: the position.
    subscribe,    ///< bytes: the reply, which goes to conn behind what the subscription tells up to here
    unsubscribe,  ///< bytes: the reply
    state,        ///< the subscription begins anew with the state that it comes with, or ends
    transaction,  ///< applied, while anybody is subscribed; before what follows from it
  };
  kind what = kind::reply;
  watch_table table = watch_table::data;
  watch_table_set tables = 0;
  bool refusable = false;  ///< watch: it is new, not restored, so that its reply may become an error
  zk::event event = zk::event::node_created;
  std::uint32_t at = 0, size = 0;  ///< in bytes (replies) or text (paths)
  std::uint32_t index = 0;         ///< change: into acls (two entries: node, parent); identity: into creds; or as above
  conn_id conn = 0;
  zxid_t zxid = 0;
  session_id session = 0;  ///< watch: the session of conn, by which the status names it
};

enum class subscription_scope : std::uint8_t { node, children, subtree };

/// What an actor client subscribed to (client.capnp, Subscribe).
struct subscription {
  std::int64_t number = 0;  ///< the client's own
  std::string path;
  subscription_scope scope = subscription_scope::subtree;
  zxid_t since = -1;
  bool with_data = true;
  std::uint64_t serial = 0;         ///< the node's own, never used twice: numbers are
  std::vector<shared_bytes> state;  ///< what it begins with, as of `since`: flat Notifications, in order
  bool ended = false;               ///< of an item `state`: it ends with them
  /// No subscription, but a ZooKeeper client that comes back: it is told of what happened since `since`, as far as the log
  /// has it, and the subscription ends where it begins.
  std::shared_ptr<const commit::returned_watches> returned{};
};

struct applied_transaction {
  zxid_t before = 0;               ///< the one in front of it
  shared_bytes payload;            ///< records.capnp Transaction, flat
  commit::path_acls acls{};        ///< numbered like the transaction's changes
  bool restricts_reading = false;  ///< it sets such an ACL, which outdates the `acls` of earlier transactions
};

struct stream_batch {
  std::string bytes;                      ///< reply frames
  std::string text;                       ///< paths
  std::vector<flow::shared_body> bodies;  ///< numbered from 1
  std::vector<stream_item> items;
  std::vector<tree::acl_ref> acls;
  commit::path_acls change_acls;  ///< for recursive watches; numbered by the `index` of each change
  std::vector<std::shared_ptr<const tree::credentials>> creds;
  std::vector<subscription> subscriptions;
  std::vector<applied_transaction> transactions;
  std::size_t state_bytes = 0;  ///< of all subscriptions
  std::string_view path(const stream_item& i) const { return {text.data() + i.at, i.size}; }
};

/// What the gateway writes: pieces of `bytes`, in order.
struct delivery_batch {
  /// The limits for which the watch notifier closes a connection.
  enum class limit : std::uint8_t { none, watches, unread_events, held_replies };
  struct item {
    conn_id conn = 0;
    std::uint32_t at = 0, size = 0;
    bool is_reply = false;         ///< answers a request (an event does not)
    bool close = false;            ///< close the connection after this piece
    bool paced = false;            ///< say msg::drained to who sent this, once the connection has taken most of it
    bool held = false;             ///< no piece: a reply is ready, but many events are to be sent before it
    bool was_held = false;         ///< a reply that an item with `held` has announced
    limit exceeded = limit::none;  ///< with `close`, for the server log
    std::uint32_t body = 0;        ///< the number of the body that follows the piece; 0: none
  };
  std::string bytes;
  std::vector<item> items;
  std::vector<flow::shared_body> bodies{};

  /// Returns the number for an item. The body may be null.
  std::uint32_t add_body(const flow::shared_body& body) {
    if (!body) return 0;
    bodies.push_back(body);
    return static_cast<std::uint32_t>(bodies.size());
  }
};

/// Null for number 0.
inline flow::shared_body body_in(const std::vector<flow::shared_body>& bodies, std::uint32_t number) {
  return number == 0 ? nullptr : bodies[number - 1];
}

}  // namespace troupe
