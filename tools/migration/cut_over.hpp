#pragma once
/// The steps of `troupe migrate cutover`. They keep no state: each round asks the nodes where they stand, so the command can be
/// interrupted and run again. The nodes decide whether they take over.

#include <chrono>
#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

#include "persistence/zookeeper/layout.hpp"
#include "tools/migration/mirror_nodes.hpp"

namespace troupe::migration {

/// The request cannot succeed as it is. Other failures are std::runtime_error. what() has the remedy.
struct refused : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct cut_over_options {
  std::chrono::seconds timeout{60};
  bool ignores_digest = false;
  std::function<void(const std::string&)> report;  ///< gets one line for each step
};

/// Paces a loop that waits, and ends it at the timeout.
class waiting {
 public:
  explicit waiting(const cut_over_options&);
  /// Pauses. Reports a new reason if the wait has lasted; at the timeout, throws it with `consequence` behind it.
  void because(const std::string& reason, const std::string& consequence);

 private:
  const cut_over_options& options_;
  std::chrono::steady_clock::time_point begun_;
  std::string reported_;
};

/// Tells the nodes to keep their clients while ZooKeeper has no leader, for as long as a node allows.
ensemble_view hold_clients(const mirror_nodes&);

/// Once a node has left ZooKeeper: waits until the ensemble accepts writes.
void await_take_over(const mirror_nodes&, const cut_over_options&);

/// The same for a take-over that this run has not caused, and that may have been from another ZooKeeper. It first waits until
/// neither the nodes nor this command find a ZooKeeper that serves. `zookeeper.servers` may be empty.
void confirm_earlier_take_over(const mirror_nodes&, const zkclient::client_options& zookeeper, const cut_over_options&);

/// By a reconfig that makes the nodes ZooKeeper's only voters. A member of ZooKeeper needs two more ports, at which nothing has
/// to listen: they count up from `unused_port`.
void seal(const mirror_nodes&, const zkclient::client_options& zookeeper, std::uint16_t unused_port,
          const cut_over_options&);

/// The guided cut-over, before the operator stops ZooKeeper. Returns false if Troupe has already taken over.
bool begin_guided(const mirror_nodes&, const cut_over_options&);

/// Ends the hold that begin_guided has ordered. Throws unless every voter confirms that it has not taken over.
void cancel_guided(const mirror_nodes&);

/// The guided cut-over, with the files of the stopped servers.
void finish_guided(const mirror_nodes&, const std::vector<zookeeper::server_files>&, const cut_over_options&);

}  // namespace troupe::migration
