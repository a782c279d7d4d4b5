#include "server/check/own_certificate.hpp"

#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>

#include "base/net/io/tls_names.hpp"
#include "base/net/io/tls_stream.hpp"
#include "base/net/tls/key_choice.hpp"
#include "base/text.hpp"
#include "base/unique_fd.hpp"
#include "server/check/own_ports.hpp"

namespace troupe::actors {

namespace {

/// A node both dials and accepts, so one handshake with itself tests its certificate in both roles. Empty if it succeeds.
std::string why_handshake_with_itself_fails(SSL_CTX& context) {
  using io::tls_stream;
  constexpr int max_round_trips = 100;
  std::array<int, 2> pair{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair.data()) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot test 'peer-tls-certificate'");
  const std::array sockets{unique_fd(pair[0]), unique_fd(pair[1])};
  tls_stream dialer(context, sockets[0].get(), tls_stream::side::dials);
  tls_stream acceptor(context, sockets[1].get(), tls_stream::side::accepts);
  for (int round_trip = 0; round_trip < max_round_trips; ++round_trip) {
    const auto dialed = dialer.shake_hands();
    if (dialed == tls_stream::progress::failed) return dialer.trouble();
    const auto accepted = acceptor.shake_hands();
    if (accepted == tls_stream::progress::failed) return acceptor.trouble();
    if (dialed == tls_stream::progress::done && accepted == tls_stream::progress::done) break;
  }
  return {};
}

}  // namespace

std::string peer_certificate_mismatch(const node_config& config) {
  if (config.link_tls.certificate.empty() || !config.link_verifies_names || config.alone()) return {};
  const auto own = tls::load(config.link_tls, tls::other_end::node);
  auto* certificate = SSL_CTX_get0_certificate(own.context.get());
  const auto names = io::certificate_names(certificate);
  const auto self = std::ranges::find(config.members, config.id, &member_config::id);
  if (self == config.members.end()) return {};
  const auto& host = self->address.host;
  const auto is_local = [](const member_config& member) { return is_loopback(member.address.host); };
  const bool is_only_for_binding =
      host == "0.0.0.0" || host == "::" || (is_loopback(host) && !std::ranges::all_of(config.members, is_local));
  if (!is_only_for_binding) {
    if (io::is_certificate_for(certificate, host)) return {};
    return "its peers know it as " + host + ", but its certificate is for " + names;
  }
  // This line does not say how the peers know this node, but they will name it as this file names them.
  const auto has_address = [](const member_config& member) { return is_numeric_host(member.address.host); };
  if (!std::ranges::all_of(config.members, has_address)) return {};
  for (const auto& name : split_list(names))
    if (is_numeric_host(name)) return {};
  return "the members have IP addresses, but its certificate is for " + names;
}

std::vector<std::string> predicted_refusals(const node_config& config) {
  if (config.link_tls.certificate.empty() || !config.peer_address) return {};
  std::vector<std::string> warnings;
  const auto own = tls::load(config.link_tls, tls::other_end::node);
  if (const auto why = why_handshake_with_itself_fails(*own.context); !why.empty()) {
    warnings.push_back("'peer-tls-certificate' fails verification against 'peer-tls-ca' (" + why +
                       "). Nodes with the same CAs will refuse new connections with this node; install a matching "
                       "certificate or add its CA on all nodes");
  }
  if (const auto mismatch = peer_certificate_mismatch(config); !mismatch.empty())
    warnings.push_back("the other nodes may refuse this one: " + mismatch + " (peer-tls-verify-names)");
  return warnings;
}

std::string predicted_refusal_by_clients(const node_config& config) {
  if (!config.has_tls_for_clients()) return {};
  if (tls::has_server_certificate(*tls::load(config.tls, tls::other_end::client).context)) return {};
  return "clients will refuse 'tls-certificate', because it is not for a server: issue it with the key usage "
         "serverAuth, as `troupe certs --server-auth` does";
}

}  // namespace troupe::actors
