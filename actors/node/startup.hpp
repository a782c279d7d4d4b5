#pragma once
/// What a starting node concludes from its configuration file and its data directory. The simulator starts its nodes by
/// the same functions, on its own medium.

#include "actors/config/configuration.hpp"
#include "actors/peer/options.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/storage.hpp"

namespace troupe::actors {

struct start_plan {
  node_config config;  ///< The members that the data directory remembers replace those of the configuration file.
  persistence::storage_settings storage;
  /// The directory is a clone of one node of an ensemble, and the file lists no other node. It has to become a standalone ensemble
  /// first, after which the start is planned again.
  bool detaches_clone = false;
};

/// Pure. Throws persistence::storage_error if a file that it needs is corrupt. persistence::plan_opening decides about the stores.
start_plan plan_start(node_config file, const persistence::directory_state&);

/// The members in `file`, marked as moved if `plan_start` has found that for `config`.
zab::membership addresses_in_file(const node_config& file, const node_config& config);

persistence::storage_settings storage_of(const node_config&);

/// Everything but the boot number, the secret and the certificates.
peer::options links_of(const node_config& file, const node_config& with_members, const persistence::storage& opened,
                       persistence::medium& = persistence::system_medium());

}  // namespace troupe::actors
