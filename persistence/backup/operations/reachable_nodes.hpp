#pragma once
/// The running nodes, as one run of `troupe recover` or `troupe restore` sees and directs them (cluster/orders/README.md).

#include <map>
#include <optional>

#include "cluster/orders/order.hpp"
#include "persistence/backup/operations/environment.hpp"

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
  };

  virtual ~node_channel() = default;
  /// Makes all calls at once. The answers have the same order.
  virtual std::vector<answer> exchange(const std::vector<call>&) = 0;
  /// Pauses the node on this machine, and runs backup::carry_out with the command's repository.
  virtual void carry_out_here(environment&, const orders::order&) = 0;
};

/// Failures throw std::runtime_error.
class reachable_nodes {
 public:
  /// A node does not answer while it rewrites and loads a large tree.
  static constexpr std::int64_t default_timeout_ms = 600'000;
  static constexpr std::int64_t poll_ms = 100;

  reachable_nodes(environment&, node_channel&, std::int64_t timeout_ms = default_timeout_ms);

  /// Asks these members, and all members that they name. Waits while another command directs them. Changes nothing.
  void survey(const zab::membership&);
  /// As of the survey, by id.
  const std::vector<orders::node_state>& states() const { return states_; }
  const orders::node_state* find(node_id) const;
  /// Why each other member has not answered.
  const std::map<node_id, std::string>& absent() const { return absent_; }
  const endpoint& address_of(node_id id) const { return addresses_.at(id); }

  /// Keeps other commands out. `source` is the node that will have the new history first.
  void claim(node_id source);
  /// Makes the source carry out this order to found. Returns the new history.
  lineage found(orders::order);
  /// Makes all other nodes set their data aside, and wait for this history.
  void make_follow(node_id source, const lineage&, const zab::membership&, bool even_if_serving,
                   std::uint8_t wanted_voters = 0);
  /// Returns when the ensemble with this mark has committed a write. Warns of nodes that do not serve soon after.
  void await_write(const std::string& mark);

 private:
  using condition = std::function<bool(const orders::node_state&)>;

  void describe_all(const zab::membership&);
  orders::order order_for(node_id, orders::order) const;
  std::vector<node_id> repeat_orders(const condition& is_done);
  void await(const std::string& what, const std::function<std::vector<node_id>()>& pending);

  environment& env_;
  node_channel& channel_;
  std::int64_t timeout_ms_;
  std::uint64_t ticket_;
  node_id source_ = 0;
  std::map<node_id, endpoint> addresses_;
  std::vector<orders::node_state> states_;
  std::map<node_id, std::string> absent_;
  /// Each poll repeats them, which renews the claims, and reaches a node that has crashed in between.
  std::map<node_id, orders::order> standing_;
};

/// "node 1", "nodes 1, 2".
std::string node_list_text(const std::vector<node_id>&);

}  // namespace troupe::backup
