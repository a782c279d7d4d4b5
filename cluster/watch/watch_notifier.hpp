#pragma once
/// The watch tables, and the machine that turns the stream of the commit processor into what each connection gets.
///
/// A watch belongs to a connection. That of a read is used up by its first event. A change fires (ZooKeeper's manual;
/// DataTree):
///   created  /p/n : NodeCreated on the data table at /p/n, then NodeChildrenChanged on the child table at /p
///   deleted  /p/n : NodeDeleted on the data table at /p/n; NodeDeleted on the child table at /p/n, but not to a
///   connection
///                   that just got it; then NodeChildrenChanged on the child table at /p
///   data changed  : NodeDataChanged on the data table
/// A persistent watch stands in both tables and stays. A persistent recursive one stands in the data table of its znode and
/// of everything below it, so that it is never told NodeChildrenChanged (ZOOKEEPER-4475). One event at one path reaches a
/// connection once, however many watches it has for it.
/// Each event goes only to connections that may READ the changed znode (for NodeChildrenChanged: its parent);
/// a watch that is held back so is used up all the same (CVE-2024-23944). A recursive watch also needs READ on
/// each znode from the watched one down to the changed one. The event's header carries the zxid of the
/// transaction (ZOOKEEPER-4655), or, for events that setWatches finds, what the commit processor put there.
///
/// Subscriptions of actor clients stand beside that (subscriptions.hpp): they last, and hold back what else a connection
/// gets while they catch up.
///
/// When a step's budget is spent, the rest of the stream waits for take_turns, in order. Only replies overtake it, and only
/// those that no event can be due before: to pings, and to connections without watches and subscriptions.
///
/// A read whose watch would pass a limit (watch_limits.hpp) fails. Nothing more is delivered to a connection after
/// `close` or `last_reply`; its watches are dropped there, and again (harmless) at `closed`. The stream holds nothing
/// for a connection after its `closed`: a watch left then would stay.

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/commit/stream.hpp"
#include "cluster/commit/tenants/tenant_limit.hpp"
#include "cluster/flow/memory_pool.hpp"
#include "cluster/watch/data_watch_counts.hpp"
#include "cluster/watch/subscriptions.hpp"
#include "cluster/watch/top_watcher.hpp"
#include "cluster/watch/watch_limits.hpp"

namespace troupe::watch {

/// Changes that fired watches, and the watches that they fired. Indexed by zk::event, less 1.
struct fired_count {
  std::uint64_t changes = 0;
  std::uint64_t watches = 0;
};
using fired_counts = std::array<fired_count, 4>;

class watch_notifier {
 public:
  explicit watch_notifier(subscription_limits = {});
  ~watch_notifier();

  /// The calls from here to the next `begin_step` do about so much work (base/work.hpp). Before the first call, there is
  /// no limit.
  void begin_step(std::uint64_t work);

  /// Consumes the batch; appends to `out` in stream order. Takes over in.bytes when `out` is empty, without a copy.
  /// Events for one change share one frame: several items of `out` may point at the same bytes.
  void step(stream_batch&& in, delivery_batch& out);

  // ---- subscriptions that catch up, as in subscriptions.hpp; the stream that waits, and outboxes
  void on_past_records(past_records&&, delivery_batch& out);
  void on_drained(conn_id, delivery_batch& out);
  void take_turns(delivery_batch& out);
  subscriptions::wants take_wants();
  const subscriptions& subscribed() const;

  // ---- limits of tenants: as in watch_registry.hpp
  void set_tenant_limits(const commit::tenant_limits&);
  const tenant_refusals& refused_for_tenants() const;

  /// What getData and exists have left for one connection (ZooKeeper's data table), in no order.
  void for_each_data_watch(conn_id, const std::function<void(std::string_view path)>&) const;
  const data_watch_counts& data_watches() const;
  /// Whoever waits for a change of this znode or of its list of children: by which kind of watch, left at which path.
  using watcher_taker = std::function<void(conn_id, std::string_view kind, std::string_view watched)>;
  void for_each_watcher(std::string_view path, const watcher_taker&) const;
  std::size_t watch_count() const;  ///< (connection, path, table) triples
  std::size_t watched_paths() const;
  std::size_t watching_connections() const;
  std::size_t backlog_bytes() const;  ///< of the stream that waits, and of outboxes
  const fired_counts& fired() const;

  // ---- memory
  void limit_memory(watch_memory_limits);
  /// While the pool is short, events wait in outboxes. `left_bytes`: what the tree and the watches leave.
  void on_pool(const flow::memory_pool&, std::size_t left_bytes);
  /// What counts in the pool: large events that are not sent yet, and all that subscriptions hold back.
  std::size_t count_unsent_bytes();
  /// For the commit processor: the parts of replies that were dropped here, which no gateway will report as sent.
  request_batch take_dropped();
  std::size_t watch_bytes() const;
  top_watcher find_top_watcher() const;
  std::size_t event_bytes() const;        ///< of the backlog, and of what subscriptions keep
  std::uint64_t watches_refused() const;  ///< for lack of memory, since the start

 private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

}  // namespace troupe::watch
