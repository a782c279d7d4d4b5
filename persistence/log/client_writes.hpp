#pragma once
/// Up to where clients have written to the data of a starting node (cluster/zab/own_trees.hpp).

#include <optional>

#include "cluster/tree/database.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::persistence {

/// No client has changed a znode after the result, and 0 means that none ever has. Only the end of a long log is read, so the result
/// may be later than the last write. Nothing: the log is corrupt.
std::optional<zxid_t> find_last_client_write(log_store&, const tree::database&);

/// No client has changed this tree, not even by a znode that is deleted again.
bool is_unwritten(const tree::database&);

}  // namespace troupe::persistence
