#pragma once
/// What a node of any release reports about itself in `srvr`, `mntr` and `conf`.

#include "actors/operations/status/node_access.hpp"
#include "cluster/status/node_report.hpp"

namespace troupe::operations {

struct probed_node {
  status::node_role role = status::node_role::unknown;
  std::int64_t zxid = 0;
  epoch_t epoch = 0;                      ///< of the leader that it leads or follows
  std::optional<std::uint64_t> sessions;  ///< of the ensemble, as this node knows them
  level_t ensemble_level = 0;
  level_t known_level = 0;  ///< 0: unknown
  /// Of the newest backup, and of the last restore test; -1: there is none. Nothing: no backups are taken.
  std::optional<std::int64_t> backup_age_ms, backup_proven_age_ms;
  std::optional<std::int64_t> backup_late_ms;  ///< the lag of the repository, if it is late
};

/// Nothing unless the node serves: `srvr` has a Mode line.
std::optional<probed_node> probe(node_access&, const endpoint&);
/// Also checks that `conf` has the node's data directory, because another node may have taken the port.
std::optional<probed_node> probe(node_access&, const endpoint&, const std::string& data_dir);
/// Adds what `mntr` has.
void add_metrics(node_access&, const endpoint&, probed_node&);

struct node_identity {
  node_id id = 0;                    ///< 0: the node does not allow `conf`
  std::vector<zab::member> members;  ///< empty: likewise, or it is standalone
};
/// Nothing if the port does not answer.
std::optional<node_identity> identify(node_access&, const endpoint&);

}  // namespace troupe::operations
