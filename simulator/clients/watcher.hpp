#pragma once
/// A simulated ZooKeeper client with a persistent recursive watch of the whole tree. Like Java's client it learns its zxid from
/// replies only, pings when it is idle, gives a silent node up, and leaves its watch again after a reconnect. All that it is
/// told is recorded, for watch_check to judge.

#include <string>
#include <vector>

#include "simulator/checks/watch_check.hpp"
#include "simulator/ensemble.hpp"

namespace troupe::sim {

class watcher {
 public:
  watcher(world&, ensemble&, history::history&, history::client_id);
  watcher(const watcher&) = delete;

  void start() { work(); }
  /// It stays with its node, and asks until it has been told everything.
  void stop_working() { working_ = false; }
  bool knows_everything(std::string* why) const;
  void leave();
  void add_told(std::vector<const told_watch*>&) const;

 private:
  void work();
  void connect();
  void connection_over();
  void end_return();
  void on_connected(conn_id);
  void on_frame(conn_id, std::string_view);
  void on_ended(conn_id);
  void on_session(std::string_view response);
  void on_reply(std::int32_t xid, zxid_t, zk::err);
  void send(std::int32_t xid, zk::op, std::string_view body = {});
  /// The log of its node lacks something since `since`. Unknown counts as yes.
  bool log_lacks(zxid_t since) const;
  decision_window window() const { return {applied_at_connect_, nodes_.watch().last_committed()}; }
  std::string name() const { return "watcher " + std::to_string(id_); }

  world& world_;
  ensemble& nodes_;
  history::history& history_;
  const history::client_id id_;
  random_stream chance_;
  ports::client_side hooks_;
  conn_id conn_ = 0;
  node_id node_ = 0;
  std::uint64_t boot_ = 0;
  zxid_t applied_at_connect_ = 0;  ///< by its node
  bool working_ = true, gone_ = false, online_ = false, returning_ = false;
  session_id session_ = 0;
  std::string password_ = std::string(16, '\0');
  std::int32_t timeout_ms_;
  std::int64_t heard_us_ = 0, sent_us_ = 0;
  std::int32_t xid_ = 0;
  std::size_t waiting_ = 0;  ///< replies, without those to pings
  zxid_t last_zxid_ = 0;
  std::vector<told_watch> told_;  ///< one for each session
};

}  // namespace troupe::sim
