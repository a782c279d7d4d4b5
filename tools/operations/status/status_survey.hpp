#pragma once
/// Finds out the state of an ensemble, also if its nodes are down.

#include <functional>
#include <map>
#include <stdexcept>

#include "cluster/status/findings.hpp"
#include "tools/operations/status/node_access.hpp"

namespace troupe::operations {

/// A node that the user has named, by its address or by its configuration.
struct named_node {
  node_id id = 0;             ///< 0: unknown
  endpoint port{};            ///< the client port to ask; port 0: only the HTTP port is known
  endpoint client_address{};  ///< as it is configured
  http_port http{};
  std::optional<status::deployment> deployed{};  ///< used unless the node reports its own
  std::optional<std::uint32_t> pid{};            ///< known only in a directory of `troupe up`; 0: the node does not run
  std::string start_progress{};                  ///< empty unless it is on this machine and still reads its data
  std::optional<status::full_disk> disk{};
  /// Returns the same text as `diag`, without asking a port. Empty unless the node runs on this machine.
  std::function<std::optional<std::string>()> read_local_status{};
  std::function<void()> request_local_check{};  ///< likewise, for the word `rchk`
};

struct named_ensemble {
  std::vector<named_node> nodes{};
  std::string name{};                 ///< empty: no configuration was named
  zab::membership members{};          ///< likewise
  bool wants_restart_checks = false;  ///< the nodes that give their status are asked to start the checks of all nodes
};

struct surveyed_ensemble {
  status::ensemble_status now;
  std::map<node_id, std::uint32_t> pids{};  ///< of the processes that are known to run
  endpoint answered_at{};                   ///< the client port of the node that has sent the status
};

/// The ensemble may be serving or down.
struct unknown_state : std::runtime_error {
  using runtime_error::runtime_error;
};

/// Asks the named nodes, then the members whose reports are still missing, and merges the answers. Throws unknown_state if no node
/// answers, unless all members are known to be down. It also throws if nodes answer, but none gives its status.
surveyed_ensemble survey(const named_ensemble&, node_access&);

/// The HTTP port of each node, as seen from the machine that has run the survey.
std::vector<http_port> http_ports_of(const surveyed_ensemble&);

/// A voter whose machine has just stopped still looks healthy in `first`, so later reports must confirm it. If the node
/// is in sync, a fresh restart check must pass too; `survey_after` has to ask for it. An unchecked node is not safe to stop.
status::stop_verdict confirm_safe_to_stop(const status::ensemble_view& first, node_id,
                                          const std::function<status::ensemble_view(int pause_ms)>& survey_after,
                                          bool checks_restart = true);

}  // namespace troupe::operations
