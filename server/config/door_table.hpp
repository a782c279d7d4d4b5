#pragma once
/// The ports at which a node listens, each described once. The conflicts between ports, the restart check, the opening of the client
/// ports and what the node demands of its clients follow from this table.

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/doors/demands.hpp"
#include "server/config/configuration.hpp"

namespace troupe {

struct door {
  enum class kind : std::uint8_t {
    clients,
    secure_clients,
    actors,
    secure_actors,
    http,
    metrics,
    secure_metrics,
    peers
  };
  enum class tls_use : std::uint8_t { none, optional, required };

  kind what = kind::clients;
  std::string key{};      ///< that sets the port
  std::string callers{};  ///< for messages, such as "TLS clients"
  endpoint where{};
  tls_use tls = tls_use::none;
  bool checks_certificates = false;  ///< A caller that uses TLS needs a certificate.
  bool is_optional = false;          ///< The node starts without this port if it cannot open it.

  /// Its callers open sessions, so they reach the tree.
  bool serves_tree() const { return what <= kind::secure_actors; }
  bool needs_certificate() const { return tls == tls_use::required && checks_certificates; }
};

/// The ports that this configuration opens.
std::vector<door> doors_of(const node_config&);

struct door_conflict {
  std::string key;
  std::string text;
};

/// One entry for each port that cannot be opened, because an earlier row of the table takes its address.
std::vector<door_conflict> door_conflicts(const node_config&);

doors::demands demands_of(const node_config&);

}  // namespace troupe
