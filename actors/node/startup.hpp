#pragma once
/// What a starting node concludes from its configuration file and its data directory. The simulator starts its nodes by
/// the same functions, on its own medium.

#include "actors/config/configuration.hpp"
#include "actors/peer/options.hpp"
#include "persistence/directory/storage.hpp"

namespace troupe::actors {

/// The members that the data directory remembers replace those of the configuration file.
node_config with_known_members(node_config, persistence::medium& = persistence::system_medium());

/// The members in `file`, marked as moved if `with_known_members` has found that for `config`.
zab::membership addresses_in_file(const node_config& file, const node_config& config);

persistence::storage_settings storage_of(const node_config&);

/// Everything but the boot number, the secret and the certificates.
peer::options links_of(const node_config& file, const node_config& with_members, const persistence::storage& opened,
                       persistence::medium& = persistence::system_medium());

/// Before the storage is opened. `recover` cannot know that the other directories which it has filled are those of observers.
void accept_data_shared_with_observers(const node_config&, persistence::medium& = persistence::system_medium());

}  // namespace troupe::actors
