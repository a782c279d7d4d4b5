#pragma once
/// The files of ZooKeeper servers that the operator says are stopped: for the import, and for the guided cut-over.

#include <filesystem>
#include <stdexcept>
#include <string>
#include <vector>

#include "persistence/zookeeper/histories.hpp"
#include "tools/migration/member_list.hpp"

namespace troupe::migration {

/// what() is the sign from running_server.hpp.
struct still_running : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Watches the files of some servers while they are read.
class stopped_servers {
 public:
  /// Throws still_running, or persistence::storage_error for a directory without ZooKeeper's files.
  explicit stopped_servers(std::vector<zookeeper::server_files>);
  /// After the files were read. Throws still_running if one has changed, or if something listens at one of `addresses`.
  void confirm(const std::vector<endpoint>& addresses) const;

 private:
  std::vector<zookeeper::server_files> servers_;
  std::vector<std::string> fingerprints_;
};

/// The list in /zookeeper/config. Empty before ZooKeeper 3.5.
member_list members_in(const zookeeper::image&);

/// How many of the servers vote. A server without a file myid counts as a voter only if the ensemble has no observers.
std::size_t count_voters(const std::vector<zookeeper::server_history>&, const member_list&);

/// True if every quorum of the ensemble has one of the servers. With groups or weights that takes all voters.
bool covers_every_quorum(const std::vector<zookeeper::server_history>&, const member_list&);

/// One line for each server: its epoch and last zxid.
std::string describe_histories(const std::vector<zookeeper::server_history>&);

}  // namespace troupe::migration
