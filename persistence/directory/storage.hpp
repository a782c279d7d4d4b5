#pragma once
/// A node's data directory: opened once, by one process, and made consistent.
/// docs/data-directory.md lists its files.

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/progress.hpp"
#include "persistence/store/log_store.hpp"
#include "persistence/store/replayed_log.hpp"
#include "persistence/store/state_store.hpp"
#include "persistence/store/volume.hpp"
#include "schema/ids.hpp"

namespace troupe::persistence {

struct storage_settings {
  std::filesystem::path directory;
  std::string ensemble = "troupe";
  node_id self = 1;
  bool decides_alone = true;                            ///< it is a quorum by itself
  bool heals = false;                                   ///< others have what it can't read: healing.hpp
  std::size_t map_size_bytes = std::size_t{1} << 36;    ///< of each LMDB environment: address space, not disk
  std::size_t journal_bytes = std::size_t{8} << 20;     ///< of the log's journal
  std::size_t flush_bytes = std::size_t{1} << 20;       ///< of the log: waits for LMDB; varied by node
  std::size_t min_free_bytes = std::size_t{256} << 20;  ///< free-space watermark
  bool ballast = true;
  bool standalone = false;          ///< the node has no peer address, so it never writes a founding record
  bool has_only_observers = false;  ///< it has peers, but is a quorum by itself
  bool needs_stored_members =
      false;                 ///< its configuration file alone would make it a quorum, so a resync keeps `members`
  bool replays_log = false;  ///< the tree is brought from the checkpoint to the commit point
  progress on_loading = no_progress;
  progress on_replaying = no_progress;
};

struct storage {
  std::unique_ptr<log_store> log;
  std::unique_ptr<state_store> state;
  std::unique_ptr<tree::database> database;  ///< loaded from state
  std::size_t checkpoint_znodes = 0;
  replayed_log replayed;  ///< by which `database` is ahead of `state`
  std::string warning;    ///< for the operator; empty: none
  std::string healing;    ///< the same: of damage that was found
  bool lost = false;      ///< what this node acknowledged is gone: zab::log_state
  bool is_new = false;    ///< it never belonged to an ensemble: zab::log_state
  bool copied = false;    ///< the files are a copy, perhaps an older one: zab::log_state
  bool migrated = false;  ///< zab::log_state
  zab::instance_id instance = 0;
  zxid_t origin = 0;                            ///< zab::log_state
  std::vector<zab::reach> reached;              ///< of the voters: zab::log_state
  std::vector<health::member_memory> memories;  ///< zab::log_state
  std::vector<zxid_t> damaged;                  ///< records that it has to get from others: zab::log_state
  zxid_t committed = 0;                         ///< the commit point: zab::log_state
  epoch_chain epochs;                           ///< zab::log_state
  std::optional<zxid_t> last_client_write;      ///< zab::log_state
  std::shared_ptr<void> lock;                   ///< released last
};

/// Creates what is missing, checks identity, sizes and epochs, finishes or drops an interrupted install, loads the
/// checkpoint. Throws storage_error with one clear line.
storage open_storage(const storage_settings&, volume& = system_volume());

/// A part of it: opens log and checkpoint, settles an interrupted install, checks that they fit each other, loads the checkpoint,
/// and replays the log if the settings ask for that.
void open_stores(const storage_settings&, medium&, storage&);

/// The log's state with what the machines have to know of damage.
zab::log_state state_of(const storage&);

}  // namespace troupe::persistence
