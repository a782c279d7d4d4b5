#include "actors/gateway/certificate_watch.hpp"

#include <openssl/ssl.h>

#include <ctime>
#include <utility>

#include "base/net/tls/live_certificates.hpp"
#include "base/net/tls/trust.hpp"

namespace troupe::gateway {

namespace {

bool needs_certificate(const SSL_CTX& of_port) {
  return (SSL_CTX_get_verify_mode(&of_port) & SSL_VERIFY_FAIL_IF_NO_PEER_CERT) != 0;
}

/// Null if the port still admits the connection. The text also goes to `troupe why`, which needs no login, so it does not name the
/// certificate.
const char* reason_to_drop(const SSL& ssl, const SSL_CTX& of_port) {
  if (SSL_get0_peer_certificate(&ssl) == nullptr && needs_certificate(of_port))
    return "it has no certificate, and the port now needs one (tls-client-certificates)";
  if (tls::is_revoked(ssl)) return "its certificate has been revoked (tls-crl)";
  if (tls::has_lost_ca(ssl, of_port)) return "the CA of its certificate is no longer trusted (tls-ca)";
  return nullptr;
}

}  // namespace

bool certificate_watch::admit(connection& conn) {
  if (!port_.opts.certificates || !conn.secured) return true;
  if (const auto* presented = SSL_get0_peer_certificate(conn.secured->ssl())) {
    const auto expires = tls::expiry_of(*presented);
    conn.certificate_expires_s = expires.at_s;
    conn.certificate_warning_from_s = expires.warning_from_s;
  }
  return !drop_if_refused(conn);
}

void certificate_watch::on_tick() {
  if (!port_.opts.certificates) return;
  if (auto current = port_.opts.certificates->revoked().current(); current != lists_) {
    lists_ = std::move(current);
    next_to_check_ = 0;
  }
  if (auto current = port_.opts.certificates->context(); current != context_) {
    context_ = std::move(current);
    next_to_check_ = 0;
  }
  const auto now_s = std::time(nullptr);
  if (!visit_some(next_to_count_, [&](connection& conn) { count_if_expiring(conn, now_s); })) return;
  next_to_count_ = 0;
  port_.stats.tls.set_clients(this, std::exchange(found_, {}));
}

void certificate_watch::check_more() {
  if (next_to_check_ && visit_some(*next_to_check_, [this](connection& conn) { drop_if_refused(conn); }))
    next_to_check_.reset();
}

bool certificate_watch::visit_some(std::size_t& next, const std::function<void(connection&)>& visit) {
  constexpr std::int64_t max_step_us = 2'000;
  constexpr std::size_t slots_between_clock_reads = 8;
  const auto end_us = io::io_thread::clock_us() + max_step_us;
  const auto& table = connections_.table();
  while (next < table.slot_count()) {
    auto* conn = table.at_slot(next++);
    if (conn != nullptr && conn->secured) visit(*conn);
    if (next % slots_between_clock_reads == 0 && io::io_thread::clock_us() >= end_us) return false;
  }
  return true;
}

bool certificate_watch::drop_if_refused(connection& conn) {
  const auto* reason = reason_to_drop(*conn.secured->ssl(), *port_.opts.certificates->context());
  if (reason != nullptr) connections_.refuse(conn, reason);
  return reason != nullptr;
}

void certificate_watch::count_if_expiring(const connection& conn, std::int64_t now_s) {
  if (conn.certificate_expires_s == 0 || conn.state != connection::phase::open ||
      now_s < conn.certificate_warning_from_s)
    return;
  ++found_.connections;
  found_.add_listed({conn.certificate_expires_s, conn.certificate}, 1);
}

}  // namespace troupe::gateway
