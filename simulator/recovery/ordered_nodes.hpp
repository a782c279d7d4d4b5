#pragma once
/// Takes the place of the peer port and of the restart: the product's gate answers each order, and its backup::carry_out rewrites the disk.

#include "cluster/orders/gate.hpp"
#include "persistence/backup/operations/reachable_nodes.hpp"
#include "simulator/backups.hpp"

namespace troupe::sim {

class ordered_nodes {
 public:
  /// `archiving` may be null.
  ordered_nodes(world& w, ensemble& e, backups* archiving) : world_(w), nodes_(e), backups_(archiving) {}

  backup::node_channel::answer ask(const orders::order&);
  /// As a command does with the node on its own machine.
  void pause_for(const orders::order& given) { machines_[given.to].stored = given; }
  /// Restarts the nodes that have an order, and those that have crashed. Must be called between steps.
  void advance();

 private:
  struct machine {
    std::uint64_t boot = 0;  ///< to which the gate belongs
    std::optional<orders::gate> gate;
    std::optional<orders::order> stored;
    orders::past_orders past;
    std::map<std::string, std::shared_ptr<const disk::image>> set_aside;
    std::string last_set_aside;
  };

  void carry_out(node&, const orders::order&);
  void adopt_empty_nodes();

  world& world_;
  ensemble& nodes_;
  backups* backups_;
  random_stream chance_ = world_.chance_of("orders");
  std::map<node_id, machine> machines_;
};

}  // namespace troupe::sim
