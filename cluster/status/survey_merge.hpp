#pragma once
/// Merges what several nodes have answered to `troupe status` into one view of the ensemble.

#include "cluster/status/ensemble_status.hpp"

namespace troupe::status {

struct node_answer {
  node_id id = 0;
  process_state process = process_state::unknown;
  std::optional<ensemble_status> status{};  ///< its own report, and those that its peers have sent to it
  bool withholds_status = false;            ///< a node answers, but its `four-letter-words` lack diag
  std::string problem{};                    ///< why it is silent
  endpoint client_address{};                ///< port 0: the view knows it better
  std::optional<deployment> deployed{};     ///< from its configuration on this machine
  bool is_zookeeper = false;                ///< ZooKeeper serves at the node's client port
  std::optional<full_disk> disk{};

  bool is_silent() const { return !status && !withholds_status; }
};

/// Many ensembles keep the default name, and earlier releases do not send the id.
bool is_same_ensemble(const ensemble_view&, const ensemble_view&);

/// The answer with the best informed view: a leader's, then a follower's, then that with the most connections. Null if no answer has a status.
const node_answer* best_informed(const std::vector<node_answer>&);

/// A node knows only its side of a partition, so this adds the own report of each node to the best informed view. Without any status it
/// starts from the name, the time and the members of `configured`. The result has its findings.
ensemble_status merge_answers(const ensemble_view& configured, const std::vector<node_answer>&);

}  // namespace troupe::status
