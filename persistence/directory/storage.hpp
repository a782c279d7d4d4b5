#pragma once
/// A node's data directory: opened once, by one process, and made consistent.
///
///   DIR/lock        held (fcntl) while a process uses the directory; says whose it is
///   DIR/identity    level, node id and ensemble name, double, with CRC32C: a directory of another node is refused, and
///                   one that needs a newer release
///   DIR/not-alone   there if the node was one of several voters: no start without the others' consent (origin.hpp)
///   DIR/members     the ensemble's id and members (known_members.hpp)
///   DIR/history     the identity of restored, imported or standalone data (history_file.hpp)
///   DIR/client-address   whether a reconfiguration has moved the client port (client_address.hpp)
///   DIR/mirror      the data is a mirror of ZooKeeper, or was one (actors/mirror/protocol/note.hpp)
///   DIR/mirror-source   which ZooKeeper that is
///   DIR/last-start  the flags and variables of the last start, for `troupe node --as-started`
///   DIR/new         the node has never belonged to one (data_directory.hpp)
///   DIR/log/        LMDB: records by zxid, epochs; journal  (journaled_log.hpp)
///   DIR/state/      LMDB: checkpoint of the tree           (state_store.hpp)
///   DIR/log/identity, DIR/state/identity   whose these are (data_directory.hpp)
///   DIR/log/original, DIR/log/reached   what tells an older copy (older_copies.hpp)
///   DIR/log/listed  what detects an edit of `members` (listed_file.hpp)
///   DIR/log/memory  the memory of the members (member_memory_file.hpp)
///   DIR/log/instance   the instance id (instance_file.hpp)
///   DIR/log/committed   the commit point (commit_point.hpp)
///   DIR/damaged/, DIR/recovering, DIR/suspect   after damage (healing.hpp)
///   DIR/ballast     64 MiB that are freed when the disk is full, so that a node can still be repaired

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "persistence/store/log_store.hpp"
#include "persistence/store/medium.hpp"
#include "persistence/store/state_store.hpp"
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
  bool standalone = false;  ///< the node has no peer address, so it never writes a founding record
};

struct storage {
  std::unique_ptr<log_store> log;
  std::unique_ptr<state_store> state;
  std::unique_ptr<tree::database> database;  ///< loaded from state
  std::string warning;                       ///< for the operator; empty: none
  std::string healing;                       ///< the same: of damage that was found
  bool lost = false;                         ///< what this node acknowledged is gone: zab::log_state
  bool is_new = false;                       ///< it never belonged to an ensemble: zab::log_state
  bool copied = false;                       ///< the files are a copy, perhaps an older one: zab::log_state
  zab::instance_id instance = 0;
  zxid_t origin = 0;                            ///< zab::log_state
  std::vector<zab::reach> reached;              ///< of the voters: zab::log_state
  std::vector<health::member_memory> memories;  ///< zab::log_state
  std::vector<zxid_t> damaged;                  ///< records that it has to get from others: zab::log_state
  zxid_t committed = 0;                         ///< the commit point: zab::log_state
  epoch_chain epochs;                           ///< zab::log_state
  std::shared_ptr<void> lock;                   ///< released last
};

/// Creates what is missing, checks identity, sizes and epochs, finishes or drops an interrupted install, loads the
/// checkpoint. Throws storage_error with one clear line.
storage open_storage(const storage_settings&);

/// The part of it behind the identity, on any medium: opens log and checkpoint, settles an interrupted install, checks
/// that they fit each other, loads the checkpoint.
void open_stores(const storage_settings&, medium&, storage&);

/// The part behind that: fills in `copied`, `instance`, `reached`, `memories`, `origin` and `is_new`. A copy stays one until its node has entered an epoch.
void look_for_copy(const storage_settings&, medium&, storage&);

/// Fills in `committed` and `epochs`, once the stores are open and `damaged` is known. Neither ends before the checkpoint.
void load_commit_point(const storage_settings&, medium&, storage&);

/// The log's state with what the machines have to know of damage.
zab::log_state state_of(const storage&);

/// Bytes free on the disk of the directory, for the watermark.
std::uint64_t free_bytes(const std::filesystem::path& directory);

}  // namespace troupe::persistence
