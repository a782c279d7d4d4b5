#pragma once
/// Carries out an order (cluster/orders) on the data directory of a node whose actors do not run.

#include "cluster/orders/order.hpp"
#include "persistence/backup/operations/environment.hpp"
#include "persistence/store/volume.hpp"

namespace troupe::backup {

struct ordered_directory {
  using writer = std::function<void(const std::filesystem::path& staged, persistence::medium&, const progress&)>;

  std::filesystem::path path;
  zab::membership listed;  ///< in the node's configuration file
  /// Sets the data aside for what the writer has made. A failure or a crash leaves either the old data or the new.
  /// Returns where the old data is, or an empty path if there was none.
  std::function<std::filesystem::path(const writer&)> replace;
};

ordered_directory on_this_machine(const std::filesystem::path& data, zab::membership listed,
                                  const progress& = no_progress);

/// An order to found takes the tree from the repository if it has a `target`: the tree then ends at `target.last`, and continues
/// `target.epochs`. Throws std::runtime_error, and changes nothing, if the result would differ from the plan.
void carry_out(environment&, const orders::order&, const ordered_directory&);

/// For the node that runs on this directory: stages what an order to follow would write, and removes it again. Throws
/// std::runtime_error if the order would fail.
void rehearse_following(environment&, const std::filesystem::path& data);

/// Writes DIR/last-order and the members of the order into a new data directory.
void record_order(const orders::order&, const std::filesystem::path& data, const zab::membership& listed,
                  persistence::medium&);
/// DIR/last-order: the order that has made this data directory. An empty order if there is none, or if it is corrupt.
orders::order read_last_order(const std::filesystem::path& data, persistence::medium&);
/// The same for orders::gate: `expected` names the folder that has the earlier data, and is empty if that folder is gone.
orders::order locate_last_order(const std::filesystem::path& data, persistence::volume&);

}  // namespace troupe::backup
