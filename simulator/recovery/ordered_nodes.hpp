#pragma once
/// Takes the place of the peer port and of the restart: the product's gate answers each order, and the product replaces the data on
/// the node's own disk. The power may fail between any two renames.

#include "cluster/orders/gate.hpp"
#include "persistence/backup/operations/reachable_nodes.hpp"
#include "simulator/backups.hpp"
#include "simulator/recovery/command_machine.hpp"

namespace troupe::sim {

/// What the observers have to know of new data.
struct new_data {
  zxid_t kept = 0;  ///< the last transaction of the old history that it has; 0: it is empty
  std::vector<zab::member> members{};
  bool takes_over = true;  ///< false: the present ensemble is expected to go on
};

class ordered_nodes {
 public:
  /// `archiving` may be null.
  ordered_nodes(world& w, ensemble& e, backups* archiving) : world_(w), nodes_(e), backups_(archiving) {}

  backup::node_channel::answer ask(const orders::order&);
  /// Restarts the nodes that have an order, and those that have crashed. Must be called between steps.
  void advance();

  /// Gives the machine the disk and the records of this node. Returns its data directory.
  std::filesystem::path attach(command_machine&, node_id);
  /// Stops the node. Its directory can be replaced once; that throws std::runtime_error if the power fails.
  backup::ordered_directory take(command_machine&, node_id, const new_data&);
  /// After a command has replaced the data of a stopped node by itself.
  void note_replacement(command_machine&, node_id, const new_data&);

  bool cuts_power = false;
  /// Called when a node accepts an order to give up its data.
  std::function<void(const orders::node_state&)> on_accepted = [](const orders::node_state&) {};

 private:
  struct machine {
    std::uint64_t boot = 0;  ///< to which the gate belongs
    std::optional<orders::gate> gate;
    std::optional<orders::order> stored;
    orders::past_orders past;
  };

  void carry_out(node&, const orders::order&);
  std::filesystem::path replace(command_machine&, node&, const new_data&, bool cuts,
                                const backup::ordered_directory::writer&);
  void adopt_empty_nodes();

  world& world_;
  ensemble& nodes_;
  backups* backups_;
  random_stream chance_ = world_.chance_of("orders");
  std::map<node_id, machine> machines_;
};

}  // namespace troupe::sim
