#pragma once
/// What speaks TLS in a node: its certificates, and the ports of clients.

#include <caf/fwd.hpp>
#include <memory>

#include "actors/node/context.hpp"
#include "actors/node/listening.hpp"
#include "actors/node/reloader.hpp"
#include "actors/tls/live_certificates.hpp"
#include "actors/tls/tls_port.hpp"

namespace troupe {

class node_tls {
 public:
  /// Throws as tls::load does. The context outlives it.
  explicit node_tls(actors::node_context&);

  /// Null: none is wanted.
  std::shared_ptr<const tls::live_certificates> of_links() const { return of_links_; }
  std::shared_ptr<const tls::live_certificates> of_http() const { return of_http_; }

  void add_hooks(reloader&) const;

  /// Takes connections from here on.
  void serve(caf::actor_system&, node_ports&);

  /// With `client-port-tls`, for each connection of the client port. Call it after `serve`.
  void detect_tls(io::descriptor fd, io::peer_name peer) { shared_->adopt(std::move(fd), std::move(peer)); }

 private:
  std::unique_ptr<tls::tls_port> open(caf::actor_system&, io::listener&, const char* name, const caf::actor& gateway);

  actors::node_context& ctx_;
  std::shared_ptr<tls::live_certificates> of_clients_, of_links_, of_http_;
  std::unique_ptr<tls::certificate_keeper> keeper_;
  std::unique_ptr<tls::tls_port> clients_, actors_, shared_;
};

}  // namespace troupe
