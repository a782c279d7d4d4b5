#pragma once
/// What `troupe migrate check` learns from a running ZooKeeper through its client ports. It changes no znode.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "actors/operations/migration/survey.hpp"
#include "actors/zkclient/client.hpp"
#include "base/progress.hpp"

namespace troupe::migration {

server_report ask_server(const zkclient::client_options&, const std::string& address);

struct client_report {
  std::string address;
  std::string session;  ///< "0x..."
};

/// The answer to `cons`; nothing if the server does not allow that word. Throws zkclient::connection_lost.
std::optional<std::vector<client_report>> ask_for_clients(const zkclient::client_options&, const std::string& address);

/// The entries of `client_options::servers`.
std::vector<std::string> addresses_of(const zkclient::client_options&);

/// Empty before 3.5, and for a standalone server. Throws std::runtime_error if the list exists but cannot be read.
member_list read_members(zkclient::client&);

/// Whether this client could send the sealing reconfig. It asks with requests that cannot succeed.
reconfig_state probe_reconfig(zkclient::client&, const member_list&);

/// Reads the ACL and the children of every znode. `told` gets the number of znodes so far.
tree_survey survey_tree(zkclient::client&, const persistence::progress& told);

}  // namespace troupe::migration
