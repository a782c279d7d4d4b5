#pragma once
/// Finds out the state of an ensemble, also if its nodes are down or run earlier releases.

#include <functional>
#include <map>
#include <stdexcept>

#include "actors/operations/status/node_access.hpp"
#include "cluster/status/findings.hpp"

namespace troupe::operations {

/// A node whose configuration is on this machine.
struct configured_node {
  node_id id = 0;
  endpoint port{};            ///< the client port to ask
  endpoint client_address{};  ///< as it is configured
  http_port http{};
  status::deployment deployed{};  ///< used unless the node reports its own
  std::uint32_t pid = 0;          ///< only in a directory of `troupe up`; 0: the node does not run
};

struct surveyed_ensemble {
  status::ensemble_status now;
  std::map<node_id, std::uint32_t> pids{};  ///< of the processes that are known to run
  bool only_probed = false;  ///< nodes answer, but none has sent the ensemble's status: only roles and zxids are known
  endpoint answered_at{};    ///< of status_survey::of_servers: the client port that has sent the status
};

/// The ensemble may be serving or down.
struct unknown_state : std::runtime_error {
  using runtime_error::runtime_error;
};

/// Each survey includes the findings.
class status_survey {
 public:
  explicit status_survey(node_access& access) : access_(access) {}

  /// All nodes are on this machine, and their processes are known.
  surveyed_ensemble of_directory(const std::string& name, const zab::membership&,
                                 const std::vector<configured_node>&) const;
  /// Throws unknown_state if none of the client ports answers.
  surveyed_ensemble of_servers(const std::vector<endpoint>&) const;
  /// Asks the other members if the node is down. Throws unknown_state if nodes seem to run, but none answers.
  surveyed_ensemble of_node(const std::string& name, zab::membership, const configured_node&) const;
  /// The status of the best informed node. Nothing if none sends a status.
  std::optional<status::ensemble_status> of_http_ports(const std::vector<http_port>&) const;

 private:
  node_access& access_;
};

/// The HTTP port of each node, as seen from the machine that has run status_survey::of_servers.
std::vector<http_port> http_ports_of(const surveyed_ensemble&);

/// A voter whose machine has just stopped still looks healthy in `first`, so later reports must confirm it.
status::stop_verdict confirm_safe_to_stop(const status::ensemble_view& first, node_id,
                                          const std::function<status::ensemble_view(int pause_ms)>& survey_after);

}  // namespace troupe::operations
