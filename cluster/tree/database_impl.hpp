#pragma once
/// The inside of `database`, shared by its source files: reading (database.cpp), changing (database_apply.cpp),
/// checkpoints (database_checkpoint.cpp).

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "cluster/tree/acl_table.hpp"
#include "cluster/tree/database.hpp"
#include "cluster/tree/expiry_queue.hpp"
#include "cluster/tree/made_znodes.hpp"
#include "cluster/tree/path_builder.hpp"
#include "cluster/tree/path_index.hpp"
#include "cluster/tree/quotas.hpp"
#include "cluster/tree/tree_sum.hpp"
#include "cluster/tree/znode.hpp"

namespace troupe::tree {

struct znode_fields;

struct session_record {
  /// Empty bytes mean no secret. Returns false if their number is wrong.
  bool set_secret(std::string_view bytes) {
    info.secret.reset();
    if (bytes.empty()) return true;
    auto& secret = info.secret.emplace();
    bytes.copy(secret.data(), secret.size());
    return bytes.size() == secret.size();
  }

  session_id id = 0;
  database::session_info info;
  std::vector<znode*> ephemerals;  ///< in no order; each knows its slot
  bool open = false;               ///< false: ended, or the owner of a loaded znode until it is loaded itself
  bool saved = false;              ///< stands in the last checkpoint
};

/// Of /zookeeper/config, the fourth znode of every new database.
inline constexpr std::uint64_t config_serial = 4;

struct database::impl {
  slabs memory;
  znode* root = nullptr;
  path_index index;
  acl_table acls;
  std::unordered_map<session_id, session_record> sessions;
  std::set<session_id> ended;  ///< those of them that are kept only for their orphans
  std::size_t node_count = 0, ephemeral_count = 0, data_size = 0;
  std::size_t parent_path_size = 0;         ///< the part of data_size that is not stored: a znode has only its name
  std::multiset<std::size_t> large_values;  ///< the sizes of those above zk::max_frame
  void count_value(std::size_t size) {
    if (size > zk::max_frame) large_values.insert(size);
  }
  void forget_value(std::size_t size) {
    if (size > zk::max_frame) large_values.erase(large_values.find(size));
  }
  level_t level = first_level;
  epoch_chain epochs;
  std::uint64_t sum = 0;  ///< of sum_of each znode

  quotas limited;
  expiry_queue expiring;

  // ---- since the last checkpoint
  std::deque<znode*> dirty;       ///< a deque, because it grows without copying; each znode knows its place
  std::uint32_t dirty_taken = 0;  ///< from the front by partial checkpoints; the places in the znodes include these
  znode*& dirty_entry(const znode& z) { return dirty[z.dirty - 1 - dirty_taken]; }
  std::vector<std::uint64_t> removed;
  std::set<session_id> changed_sessions;
  std::uint64_t next_serial = 1;
  level_t saved_level = first_level;
  bool epoch_began = false;
  std::string loaded_epochs;       ///< the row, until the zxid of the checkpoint is known
  std::uint64_t saved_serial = 1;  ///< smaller serials stand in the last checkpoint, or have been erased from it

  // ---- while loading
  bool loading = false;
  std::uint64_t loaded_next_serial = 0;
  std::size_t expected = 0;
  std::uint64_t last_serial = 0;
  std::vector<std::pair<std::uint64_t, znode*>> by_serial;  ///< the znodes that may be parents
  bool lists_leaves = false;  ///< a row did not tell of its children, so any znode may be a parent
  std::vector<std::pair<std::uint64_t, znode*>> unindexed;  ///< with their hashes: they wait for more
  std::vector<const znode*> unsummed;                       ///< their ACLs come later
  std::vector<std::shared_ptr<slabs>> lent;                 ///< other threads may still take from them
  std::map<znode*, children*> unexpected;                   ///< children of those whose rows told of none
  children* last_parent = nullptr;
  path_builder loaded_paths;

  impl();
  ~impl();
  void clear();

  // ---- database.cpp
  znode* find(std::string_view path) const;
  acl_ref acl_of(const znode&) const;
  static zk::stat stat_of(const znode&);
  static std::string path_of(const znode&);
  std::uint64_t sum_of(const znode&) const;
  /// Makes it ready to have children. Returns where it is now.
  znode* with_kids(znode*, children* = nullptr);
  /// Hangs a new znode below `parent` and into the index; `path` is its whole path.
  void attach(znode*, znode& parent, std::string_view path);
  void hang(znode*, children& parent, std::size_t path_size);
  void own(znode*, session_record&);
  void let_expire(znode*, session_id owner);
  void children_changed(const znode& parent);
  /// After `from` became `to`. `e`: its entry in the index, null for the root.
  void relocate(const znode* from, znode* to, path_index::entry* e);
  quota_use use_of(std::string_view path) const;  ///< of a znode and everything below
  /// A znode was created or set that may be the limits of a quota.
  void limits_set(std::string_view path, std::string_view data);
  void find_quotas();   ///< of a tree that was loaded
  void mark(znode*);    ///< changed since the last checkpoint
  void unmark(znode*);  ///< is about to go

  // ---- database_apply.cpp
  struct place;
  void create(std::string_view path, zxid_t, std::int64_t time_ms, wire::Create::Reader, applied_change&);
  void remove(std::string_view path, zxid_t, applied_change&);
  void set_data(std::string_view path, zxid_t, std::int64_t time_ms, wire::SetData::Reader, applied_change&);
  void set_acl(std::string_view path, wire::SetAcl::Reader, applied_change&);
  void open_session(wire::OpenSession::Reader, applied_change&);
  void waive_secrets();
  void close_session(session_id, bool leaves_orphans, applied_change&);
  void forget_session(session_id);
  void raise_level(level_t);
  void compact();  ///< may move any znode

  // ---- database_checkpoint.cpp
  static znode_fields fields_of(const znode&);

  // ---- database_loading.cpp
  void load_node(std::uint64_t serial, std::string_view row);
  void check(const made_znode&);  ///< throws if it doesn't fit; else its parent is the last one
  void take(const made_znode&);
  void find_parent(std::uint64_t serial);
  void list_leaves();
  void index_loaded();
  void load_session(session_id, wire::StateSession::Reader);
};

}  // namespace troupe::tree
