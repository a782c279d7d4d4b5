#pragma once
/// Examines the certificates of a gateway's open connections. It closes a connection whose certificate has been revoked, and counts
/// those whose certificate expires soon. A pass over many connections takes several ticks.

#include <cstdint>
#include <memory>

#include "actors/gateway/connection_manager.hpp"

namespace troupe::gateway {

class certificate_watch {
 public:
  certificate_watch(port_context& port, connection_manager& connections) : port_(port), connections_(connections) {}

  /// For a connection that has just completed its handshake, which may have begun with older revocation lists. False if the
  /// connection was dropped.
  bool admit(connection&);
  void on_tick();

 private:
  void follow_reload();
  bool drop_if_revoked(connection&);
  void visit(connection&, std::int64_t now_s);

  port_context& port_;
  connection_manager& connections_;
  std::shared_ptr<SSL_CTX> context_;  ///< has the current revocation lists
  std::uint32_t generation_ = 0;      ///< counts the contexts
  std::size_t next_slot_ = 0;
  expiring_clients found_;  ///< in the current pass
};

}  // namespace troupe::gateway
