#pragma once
/// Fetches the status of an ensemble from its nodes, and completes it by asking the nodes that send no reports.

#include <sys/types.h>

#include <filesystem>
#include <map>
#include <optional>
#include <string>

#include "actors/zkclient/client.hpp"
#include "cluster/status/ensemble_status.hpp"
#include "tools/commands/common/http_nodes.hpp"
#include "tools/commands/common/node_source.hpp"

namespace troupe::tools {

/// With none of the first three, the node of this machine is asked.
struct status_source {
  std::filesystem::path directory;  ///< of `troupe up`
  node_source node;
  std::string servers;  ///< client ports
  zkclient::client_options::tls_files tls;
};

struct surveyed_ensemble {
  status::ensemble_status now;
  std::map<node_id, pid_t> pids;  ///< of the processes that are known to run
  std::string remark;             ///< why the status is incomplete; empty if it is not
};

/// Throws usage_error for a wrong source, and std::runtime_error if the state cannot be found out.
surveyed_ensemble survey_ensemble(const status_source&);

/// The configuration of this machine's service. Empty if there is none that this user can read.
node_source local_node_source();

/// With its findings. Nothing if the port does not answer, or its release has no status.
std::optional<status::ensemble_status> fetch_status(const asked_node&);

/// A leader knows most, then a follower, then the node with the most connections.
bool knows_more(const status::ensemble_view&, const status::ensemble_view& than);

}  // namespace troupe::tools
