#pragma once
/// What a running ZooKeeper reports of itself.

#include <optional>
#include <set>
#include <string>
#include <vector>
#include "actors/operations/migration/member_list.hpp"
#include "schema/ids.hpp"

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

}  // namespace troupe::migration
