#pragma once
/// A node's side of `troupe migrate back`: it answers the orders, delays its clients' writes during the hold, and disconnects the
/// clients once ZooKeeper serves. Safety does not depend on it: the leader refuses every write (prepare_hold.cpp).
///
/// A write waits among the deferred frames of its connection, so pings overtake it, and it is dropped with the connection.

#include <string_view>
#include <vector>

#include "cluster/commit/clients/authenticator.hpp"
#include "cluster/commit/pipeline/node_clock.hpp"
#include "cluster/commit/pipeline/write_submitter.hpp"
#include "cluster/commit/reads/read_service.hpp"
#include "cluster/commit/way_back_order.hpp"
#include "cluster/tree/export_pages.hpp"

namespace troupe::commit {

class way_back {
 public:
  way_back(const service_state& service, const node_clock& clock, const replica& state, connection_table& connections,
           authenticator& authentication, read_service& reads, write_submitter& writes)
      : service_(service),
        clock_(clock),
        replica_(state),
        connections_(connections),
        authentication_(authentication),
        reads_(reads),
        writes_(writes) {}

  /// If the connection's first frame is an order: answers it, closes the connection, and returns true. While a
  /// successor with TLS listens, it closes every other new connection too.
  bool take_order(connection&, std::string_view frame, effects&);
  /// Passes the order to the leader, if there is one.
  void submit(way_back_order, effects&);
  /// During the hold: true if the frame is a write, which has to be deferred.
  bool delays(connection&, std::string_view frame, effects&);
  /// Whether a server that speaks only TLS listens at one of ZooKeeper's addresses. The node cannot ask such a server whether it
  /// serves the export. It may do so and expire sessions, so no client may stay here and believe that it holds a lock.
  void on_tls_successor(zxid_t hold, bool listens, effects&);
  /// Disconnects the clients that have a secret password, which ZooKeeper would refuse. They get ZooKeeper's when they reconnect.
  void on_hold_begun(effects&);
  /// Call it after each transaction that was applied during a hold.
  void on_applied(effects&);

 private:
  bool has_own_leader() const { return service_.current_role != role::looking && !service_.mirrors; }
  void release(connection&, effects&);
  void add_page(const way_back_order&, way_back_answer&);
  std::vector<conn_id> connections_with_secret() const;
  void add_reconnects(way_back_answer&) const;

  const service_state& service_;
  const node_clock& clock_;
  const replica& replica_;
  connection_table& connections_;
  authenticator& authentication_;
  read_service& reads_;
  write_submitter& writes_;
  tree::export_pages pages_;
  std::uint64_t exporting_run_ = 0;
  std::int64_t hold_begun_ms_ = 0;  ///< uptime; 0 if the node has found the hold in a checkpoint
  zxid_t hold_with_successor_ = 0;  ///< see on_tls_successor
};

}  // namespace troupe::commit
