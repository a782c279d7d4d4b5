#pragma once
/// The running nodes, as one run of `troupe recover` or `troupe restore` sees and directs them (cluster/orders/README.md).

#include "persistence/backup/operations/node_orders.hpp"
#include "persistence/backup/operations/replacement_plan.hpp"

namespace troupe::backup {

class node_channel {
 public:
  struct call {
    endpoint address;
    orders::order order;
  };
  struct answer {
    std::optional<orders::node_state> state{};
    std::string problem{};  ///< why there is no state
    bool denied = false;    ///< the node runs, but it and the command do not trust each other
    bool starting = false;  ///< the node runs, but has yet to read its data
  };

  virtual ~node_channel() = default;
  /// Makes all calls at once. The answers have the same order.
  virtual std::vector<answer> exchange(const std::vector<call>&) = 0;

  virtual local_node here() const = 0;
  /// True if a node has the lock of that node's data directory.
  virtual bool runs_here() const = 0;
  /// Keeps that node off its data directory during the work.
  virtual void while_paused(const std::function<void(const ordered_directory&)>& work) = 0;
};

/// Failures throw std::runtime_error.
class reachable_nodes {
 public:
  /// A node does not answer while it rewrites and loads a large tree.
  static constexpr std::int64_t default_timeout_ms = 600'000;
  static constexpr std::int64_t poll_ms = 100;
  /// A follower only moves its files, and answers again as soon as its process has started.
  static constexpr std::int64_t silent_follower_ms = 20'000;

  reachable_nodes(environment&, node_channel&, std::int64_t timeout_ms = default_timeout_ms);

  /// Asks these members, and all members that they name. Waits while one starts, or another command directs them. Changes nothing.
  /// `rehearses`: each node also tries whether it could follow. Repeat the survey until those rehearsals have ended.
  const ensemble_survey& survey(const zab::membership&, bool rehearses = false);
  /// This node gets no orders.
  void leave_out(node_id);
  /// False for a node that has not answered the survey.
  bool still_answers(node_id);

  /// Keeps other commands out. `source` is the node that will have the new history first.
  void claim(node_id source);
  /// For work that has taken long since the claim, and has changed nothing yet. If a node other than the source does not answer any
  /// more, or has lost the claim by a restart, releases the claims and throws.
  void require_followers();
  /// Addresses an order of this command.
  orders::order order_for(node_id, orders::order) const;
  /// Returns the new history when the source has carried out this order. `sends`: the source has yet to get the order.
  lineage await_founding(const orders::order&, bool sends);
  /// Makes all other nodes set their data aside, and wait for this history.
  void make_follow(const lineage&, const zab::membership&, bool even_if_serving, std::uint8_t wanted_voters);
  /// From now on the waits give up on followers that stay silent. The other nodes must be a quorum of these members, and of all members
  /// that were surveyed, or the silent nodes could go on serving the old data together with unreachable ones.
  void tolerate_losses(const zab::membership&);
  /// Returns nothing when the ensemble with this mark has committed a write, and warns of nodes that do not serve soon after.
  /// Returns the voters that it has given up on, if no node has written.
  std::vector<node_id> await_write(const restore_id& mark);
  /// After await_write has given up. Begins another run, as if the nodes that are left had just answered a survey.
  const ensemble_survey& begin_again();

 private:
  using condition = std::function<bool(const orders::node_state&)>;

  void describe_all(const zab::membership&, bool rehearses);
  void note_start(node_id);
  std::vector<node_channel::answer> send_to_all(orders::verb);
  std::vector<node_id> repeat_orders(const condition& is_done);
  std::vector<node_id> lost_followers() const;
  void await(const std::string& what, const std::function<std::vector<node_id>()>& pending);

  environment& env_;
  node_channel& channel_;
  std::int64_t timeout_ms_;
  std::uint64_t ticket_;
  node_id source_ = 0;
  ensemble_survey found_;
  std::map<node_id, std::int64_t> seen_starting_ms_;
  /// Each poll repeats them, which renews the claims, and reaches a node that has crashed in between.
  std::map<node_id, orders::order> standing_;
  std::vector<orders::node_state> answered_;         ///< the last poll, without the nodes that are restarting
  std::map<node_id, std::int64_t> silent_since_ms_;  ///< no poll has had a sign of life since then
  std::vector<zab::membership> quorums_;             ///< see tolerate_losses; the last has the new members
};

}  // namespace troupe::backup
