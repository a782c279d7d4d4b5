#pragma once
/// What `troupe migrate check` learns from a running ZooKeeper through its client ports. It changes no znode.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/zkclient/client.hpp"
#include "base/progress.hpp"
#include "tools/migration/member_list.hpp"

namespace troupe::migration {

/// The answer of one server to `srvr`.
struct server_report {
  std::string address;
  std::string problem;  ///< why the other fields are empty
  std::string version;  ///< "3.8.0"
  std::string mode;     ///< leader, follower, observer, standalone, read-only
  bool is_troupe = false;
  zxid_t zxid = 0;
  std::int64_t znodes = 0;
  std::int64_t connections = 0;  ///< without the one that asks
};

server_report ask_server(const zkclient::client_options&, const std::string& address);

struct client_report {
  std::string address;
  std::string session;  ///< "0x..."
};

/// The answer to `cons`; nothing if the server does not allow that word. Throws zkclient::connection_lost.
std::optional<std::vector<client_report>> ask_for_clients(const zkclient::client_options&, const std::string& address);

/// The entries of `client_options::servers`.
std::vector<std::string> addresses_of(const zkclient::client_options&);

enum class reconfig_state : std::uint8_t { allowed, needs_identity, disabled, unsupported };

struct tree_survey {
  std::uint64_t znodes = 0;
  std::uint64_t ephemerals = 0;
  std::uint64_t data_bytes = 0;
  std::uint64_t unreadable = 0;  ///< znodes whose ACL or children we may not read
  std::int32_t largest_bytes = 0;
  std::string largest_path;
  std::map<std::string, std::string> schemes;  ///< of ACLs, each with a znode that uses it
  std::set<std::size_t> digest_lengths;        ///< of the hashes in digest ACLs, in base64
};

struct ensemble_survey {
  std::vector<server_report> servers;
  member_list members;
  reconfig_state reconfig = reconfig_state::unsupported;
  std::optional<tree_survey> tree;
};

/// Empty before 3.5, and for a standalone server. Throws std::runtime_error if the list exists but cannot be read.
member_list read_members(zkclient::client&);

/// Whether this client could send the sealing reconfig. It asks with requests that cannot succeed.
reconfig_state probe_reconfig(zkclient::client&, const member_list&);

/// Reads the ACL and the children of every znode. `told` gets the number of znodes so far.
tree_survey survey_tree(zkclient::client&, const persistence::progress& told);

}  // namespace troupe::migration
