#pragma once
/// Finds out whether ZooKeeper still runs. ZooKeeper locks no file, so there are only signs. Each function returns the sign
/// that it has found as a clause for a message, or an empty string.

#include <string>
#include <vector>

#include "actors/operations/migration/member_list.hpp"
#include "persistence/zookeeper/layout.hpp"
#include "schema/endpoint.hpp"

namespace troupe::migration {

/// A process of this machine has the newest log open for writing, or is a ZooKeeper server with this dataDir.
std::string sign_of_local_server(const zookeeper::server_files&);

/// Something listens at one of the addresses. They are tried at the same time.
std::string sign_of_listener(const std::vector<endpoint>&);

/// Differs after the server has logged a transaction. This also shows a server on another machine of a shared file system.
std::string fingerprint_of_log(const zookeeper::server_files&);

}  // namespace troupe::migration
