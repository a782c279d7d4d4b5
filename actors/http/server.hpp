#pragma once
/// The HTTP port of a node: numbers for Prometheus, ZooKeeper's admin commands, probes, `troupe why`, and the console. It has threads of
/// its own, which read the node's numbers and otherwise are clients like others: nothing that is asked here holds up a request.
///
/// Bounds: so many requests at a time, others wait in the kernel; a slow caller is given up after some seconds.

#include <caf/actor.hpp>
#include <memory>
#include <string>
#include <vector>

#include "actors/admin/node_stats.hpp"
#include "actors/admin/settings.hpp"
#include "actors/config/configuration.hpp"
#include "actors/io/io_thread.hpp"
#include "actors/tls/live_certificates.hpp"

namespace troupe::http {

class server {
 public:
  /// Opens the port; throws std::runtime_error. Nobody is answered yet.
  explicit server(const node_config&);
  /// Ends what is under way. Whatever `start` got must still be there.
  ~server();
  server(const server&) = delete;
  server& operator=(const server&) = delete;

  struct node {
    caf::actor gateway;
    admin::settings settings;
    node_stats* stats;
    std::vector<io::io_thread*> loops;  ///< that serve clients
    caf::actor log_writer;
    caf::actor commit;
    caf::actor actor_gateway;                                      ///< null: the node has no actor port
    std::shared_ptr<const tls::live_certificates> certificates{};  ///< if the configuration wants TLS
  };
  void start(node);

 private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

/// Whether the console is served: unless the configuration says it, only where nobody but this machine's users can ask.
bool has_console(const node_config&);

}  // namespace troupe::http
