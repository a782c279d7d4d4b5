#pragma once
/// Examines the certificates of a gateway's TLS connections. It closes a connection whose certificate has been revoked, whose CA is no
/// longer trusted, or that lacks a certificate which a reload has made necessary. It counts those whose certificate expires soon.
/// A pass over many connections takes several steps.

#include <openssl/types.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "actors/gateway/connection_manager.hpp"

namespace troupe::tls {
class revocation_lists;
}

namespace troupe::gateway {

class certificate_watch {
 public:
  certificate_watch(port_context& port, connection_manager& connections) : port_(port), connections_(connections) {}

  /// For a connection that has just completed its handshake, which may have begun with older settings or revocation lists. False if the
  /// connection was dropped.
  bool admit(connection&);
  void on_tick();

  /// Whether some connections have not been checked against the current settings and lists. Call `check_more` in each turn until then.
  bool is_checking() const { return next_to_check_.has_value(); }
  void check_more();

 private:
  /// Visits the connections from slot `next` on, for a limited time. True if it has reached the end.
  bool visit_some(std::size_t& next, const std::function<void(connection&)>& visit);
  bool drop_if_refused(connection&);
  void count_if_expiring(const connection&, std::int64_t now_s);

  port_context& port_;
  connection_manager& connections_;
  std::shared_ptr<const tls::revocation_lists> lists_;  ///< for which the last check has begun
  std::shared_ptr<SSL_CTX> context_;                    ///< likewise
  std::optional<std::size_t> next_to_check_;
  std::size_t next_to_count_ = 0;
  expiring_clients found_;  ///< in the current pass
};

}  // namespace troupe::gateway
