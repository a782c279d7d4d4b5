#pragma once
/// `troupe recover` while the survivors run: the reachable nodes become the ensemble.

#include "persistence/backup/operations/reachable_nodes.hpp"
#include "persistence/backup/operations/recovery.hpp"

namespace troupe::backup {

struct online_request {
  node_id self = 0;  ///< the node on this machine
  std::filesystem::path data;
  zab::membership members;  ///< where the survey begins
  recovery_choice choice = recovery_choice::undecided;
  /// How long the nodes may take to notice the disaster, or to elect a leader after all.
  std::int64_t settle_ms = 15'000;
  std::int64_t timeout_ms = reachable_nodes::default_timeout_ms;
};

struct online_plan {
  node_id source = 0;
  orders::position newest{};    ///< of the nodes
  orders::position archived{};  ///< the end of the repository, if that was read and has a backup
  bool from_repository = false;
  zab::membership members{};
  std::uint8_t wanted_voters = 0;
  epoch_t first_epoch = 0;

  /// The last transaction that the new ensemble keeps.
  zxid_t zxid() const { return from_repository ? archived.last : newest.last; }
};

/// Failures throw std::runtime_error, or invalid_request if only the operator can choose the source.
class online_recovery {
 public:
  online_recovery(environment&, node_channel&, online_request);

  /// Changes nothing. Fails if a quorum serves.
  void survey();
  const reachable_nodes& nodes() const { return nodes_; }
  /// Reads the listing of the repository. The node on this machine must have answered the survey.
  online_plan plan() const;
  /// Returns when the new ensemble has committed a write.
  void execute(const online_plan&);

 private:
  std::vector<node_id> nodes_where(const std::function<bool(const orders::node_state&)>&) const;
  bool has_quorum_of(bool orders::node_state::*property) const;
  std::vector<node_id> hidden_nodes() const;
  const orders::node_state& newest_node() const;
  void consider_repository(online_plan&, std::vector<known_epoch>&) const;
  void choose_members(online_plan&, const orders::node_state& newest) const;

  environment& env_;
  online_request request_;
  reachable_nodes nodes_;
  std::int64_t surveyed_ms_ = 0;
  node_channel& channel_;
};

}  // namespace troupe::backup
