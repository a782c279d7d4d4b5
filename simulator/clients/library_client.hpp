#pragma once
/// The client library's own machine, over a connection like that of the other simulated clients. What the gateway does with the frames
/// of the actor port is done at this end of the connection, by the gateway's own translator.

#include <functional>
#include <optional>
#include <string>

#include "actors/gateway/actor_translator.hpp"
#include "client/core/machine.hpp"
#include "simulator/ensemble.hpp"

namespace troupe::sim {

class library_client : protected troupe::client::outside {
 public:
  library_client(const library_client&) = delete;

  void leave();  ///< Its connection goes, and it never comes back.

  // ---- for scripts
  /// It dials only this node from now on. A connection that stands is kept.
  void dial_only(node_id id) { only_node_ = id; }
  /// It gives up its connection, as if a proxy had failed. The node does not learn of that.
  void vanish();
  node_id connected_to() const { return machine_.connected() ? node_ : node_id{0}; }

 protected:
  /// `timeout_ms`: of the session; 0 draws one.
  library_client(world&, ensemble&, history::history&, history::client_id, const char* role,
                 std::int32_t timeout_ms = 0);
  ~library_client() = default;

  /// Something happens to the machine; then what it has to say leaves.
  void turn(const std::function<void()>&);
  void report_loss(std::string_view why);
  /// The frame is a request as the commit processor gets it.
  virtual void on_sending(std::string_view /*frame*/) {}
  void session_is(troupe::client::session_event) override;

  world& world_;
  ensemble& nodes_;
  history::history& history_;
  const history::client_id id_;
  const std::string name_;
  random_stream chance_;
  troupe::client::machine machine_;
  node_id node_ = 0;
  zxid_t applied_at_connect_ = 0;  ///< by its node
  std::uint64_t boot_ = 0;         ///< of the node, when the connection stood
  bool gone_ = false;

 private:
  void on_connected(conn_id);
  void on_frame(conn_id, std::string_view);
  void on_ended(conn_id);

  // ---- the machine's outside
  void dial(std::size_t) override;
  void hang_up() override;
  void output_waits() override { output_waits_ = true; }
  bool wanted(troupe::client::ticket) override { return true; }
  void note(std::string_view) override;

  ports::client_side hooks_;
  std::optional<gateway::actor_translator> translator_;  ///< of the connection
  conn_id conn_ = 0;
  node_id only_node_ = 0;
  bool output_waits_ = false;

  // The machine may warn only of a connection that has ended or fallen silent, or after it has dialled each node in vain.
  bool may_warn_ = false;
  bool reports_loss_ = false;
  std::int64_t heard_ms_ = 0;
  std::size_t dials_ = 0;  ///< since it was last connected
};

}  // namespace troupe::sim
