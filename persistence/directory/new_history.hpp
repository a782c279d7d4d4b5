#pragma once
/// Makes a restored or recovered tree the first checkpoint of a new ensemble.

#include <cstddef>

#include "cluster/tree/database.hpp"
#include "persistence/store/state_store.hpp"

namespace troupe::persistence {

/// A new ensemble begins at least so many epochs after the old one. Its zxids are then above all that a client has seen, also in
/// epochs that only lost nodes knew.
inline constexpr epoch_t epochs_between_histories = 100;

std::vector<std::string> ephemeral_paths(const tree::database&);

/// Ends every session, deletes the ephemeral znodes, and moves the checkpoint to the first zxid of `epoch`. A client may have seen
/// later data than the tree has; if its session went on, it would rely on locks and watches that the ensemble does not know.
/// `checkpoint` holds the tree except for its pending delta. Equal trees give equal results. Returns the transaction
/// that makes these changes, which no log holds.
log_record begin_new_history(tree::database&, epoch_t epoch, state_store& checkpoint);

}  // namespace troupe::persistence
