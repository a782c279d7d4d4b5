#pragma once
/// The mirror actor: follows ZooKeeper's leader until the cut-over, through one mirror::machine. It has an I/O thread of its own,
/// because converting a snapshot, looking up a name and writing DIR/mirror block.
///
/// Owns    the connection to ZooKeeper, and the order of the history until it sends msg::take_over.
/// Takes   by way of the broadcast actor: msg::forwards and msg::tree_sums (commit), msg::touched (session tracker), msg::durable
///         and msg::log_read_done (log writer), msg::installed (checkpointer);
///         msg::ensemble_exists (broadcast); commit::mirror_order (commit); msg::peer_frames (peer links); msg::tick
/// Sends   msg::persist, msg::log_read, msg::commit_point -> log writer; msg::install -> checkpointer; msg::local, msg::replaced,
///         commit::mirror_order -> commit; msg::role -> session tracker, gateway, supervisor, checkpointer; msg::session_grace ->
///         session tracker; msg::peer_send -> peer links; mirror::tail_answers, msg::take_over -> broadcast
/// Dies    with the node. After the take-over it still tells peers of the seal, or looks for a ZooKeeper that has come back.

#include <memory>
#include <optional>

#include "actors/io/io_thread.hpp"
#include "actors/mirror/protocol/note.hpp"
#include "actors/node/context.hpp"
#include "persistence/directory/storage.hpp"

namespace troupe::actors {

struct mirror_start {
  mirror::note note;
  zab::log_state log;
  std::unique_ptr<tree::database> checkpoint;  ///< null after the take-over
};

/// Acts on DIR/recopy (actors/mirror/protocol/recopy.hpp). Call it before the storage is opened.
void recopy_if_requested(const node_config&);

/// Nothing if the node needs no mirror actor. Throws persistence::storage_error if the data does not fit the configuration.
std::optional<mirror_start> mirror_start_of(const node_config&, persistence::storage&);

/// The actor begins with its first message.
caf::actor spawn_mirror(caf::actor_system&, io::io_thread&, context_ptr, mirror_start);

}  // namespace troupe::actors
