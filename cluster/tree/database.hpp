#pragma once
/// The replicated state as of one zxid: znodes and the sessions that exist. What a checkpoint holds.
///
/// Pure and single-threaded. It changes only by `apply`, in zxid order, and by `load` into an empty one. Every node
/// that applies the same transactions has the same database.
///
/// Memory: one piece per znode (header, name and data together), a global open-addressing index by path hash,
/// per-parent child slots, interned ACLs.

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/tree/acl.hpp"
#include "cluster/tree/quotas.hpp"
#include "schema/epoch_chain.hpp"
#include "schema/ids.hpp"
#include "schema/levels.hpp"
#include "schema/records.capnp.h"
#include "schema/zookeeper.hpp"

namespace troupe::tree {

struct znode;  ///< opaque; valid until the next `apply`

/// The version after `version`: +1, from INT_MAX to INT_MIN, and 0 instead of -1, which stands for "any" in requests
/// (ZOOKEEPER-4743). For setData's version and setACL's aversion.
constexpr std::int32_t next_version(std::int32_t version) {
  if (version == -2) return 0;
  return static_cast<std::int32_t>(static_cast<std::uint32_t>(version) + 1);
}

/// What one Change of a transaction did.
struct applied_change {
  enum class kind : std::uint8_t { none, created, deleted, data_changed, acl_changed, session_opened, session_closed };
  kind what = kind::none;
  std::int32_t op = 0;     ///< Change.op
  std::string_view path;   ///< points into the transaction
  zk::stat st;             ///< of the znode after the change; of a deleted one as it was, if it had an ACL
  acl_ref acl;             ///< of the znode (deleted: as it was)
  acl_ref parent_acl;      ///< of its parent (created, deleted)
  session_id session = 0;  ///< session_opened, session_closed
  std::int32_t timeout_ms = 0;
};

/// The tables of a checkpoint (records.capnp StateEntry.table).
enum class table : std::uint8_t { meta = 0, nodes = 1, sessions = 2, acls = 3 };

/// In the table `meta` of a checkpoint.
inline constexpr std::uint64_t next_serial_key = 1, level_key = 2, epochs_key = 3;

struct state_entry {
  table where = table::nodes;
  std::uint64_t key = 0;
  std::string value;  ///< flat Cap'n Proto; empty = erase the key
};

/// What changed between two checkpoints.
struct state_delta {
  zxid_t zxid = 0;  ///< the database is as of here once the entries are written
  std::vector<state_entry> entries;
  bool partial =
      false;  ///< the entries are a state only together with the following deltas, up to one that is complete
};

/// The chain in the row `epochs_key` of a checkpoint that ends at this zxid. Throws std::runtime_error if the row is malformed.
epoch_chain epochs_in_row(std::string_view value, zxid_t checkpoint);

class state_changes;
class made_znodes;

class database {
 public:
  database();  ///< "/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config" with all-zero stats
  ~database();
  database(const database&) = delete;
  database& operator=(const database&) = delete;

  /// Last applied transaction.
  zxid_t zxid() const { return zxid_; }
  /// Of the ensemble (schema/levels.hpp).
  level_t level() const;
  /// Up to the last applied transaction. Empty below feature level 7.
  const epoch_chain& epochs() const;

  // ---- reading
  const znode* find(std::string_view path) const;
  /// These will be looked for soon. Each costs three misses of the processor's caches, which it can wait for side by side.
  void prefetch_paths(std::span<const std::string_view> paths) const;
  static constexpr std::size_t prefetched_at_once = 16;  ///< further paths are not looked at
  zk::stat stat_of(const znode&) const;                  ///< cversion as on the wire: 2 x creates - children
  /// data() == nullptr: the data are null (Create.data or SetData.data was not set), which jute tells from empty.
  std::string_view data_of(const znode&) const;
  acl_ref acl_of(const znode&) const;           ///< of /zookeeper/config always world:anyone READ
  std::int32_t creates_of(const znode&) const;  ///< the next sequence number under it
  std::size_t child_count(const znode&) const;
  std::vector<std::string> any_children(const znode&, std::size_t most) const;  ///< names, in no order
  void for_each_child(const znode&, const std::function<void(std::string_view name)>&) const;
  std::string path_of(const znode&) const;
  const znode* parent_of(const znode&) const;      ///< null for the root
  std::size_t descendants_of(const znode&) const;  ///< not counting itself
  /// Appends the jute vector<ustring> of the child names to `w` (hot path of getChildren).
  void write_children(const znode&, jute::writer& w) const;

  struct session_info {
    std::int32_t timeout_ms = 0;
    /// The password, unless the session has only ZooKeeper's (cluster/session/password.hpp). Never print it.
    std::optional<std::array<char, 16>> secret{};
    bool secret_is_waived = false;  ///< a hold has begun during the session, so ZooKeeper's password fits too
  };
  const session_info* find_session(session_id) const;
  void for_each_session(const std::function<void(session_id, const session_info&)>&) const;
  std::size_t session_count() const;
  /// Paths of the ephemerals of a session, sorted.
  std::vector<std::string> ephemerals_of(session_id) const;
  /// In no order, until the function returns false.
  void for_each_ephemeral(session_id, const std::function<bool(const znode&)>&) const;
  /// One that has ended with more ephemerals than a transaction deletes, some of which are still there; 0: none.
  session_id session_with_orphans() const;

  /// A container, or a znode with a time to live.
  bool goes_by_itself(const znode&) const;
  /// As in records: its session, a mark of schema/expiring.hpp, or 0.
  static session_id owner_of(const znode&);
  /// Paths of those that are to go: containers that have lost their last child by the zxid `emptied_by`, and what has no children and has
  /// outlived its time. At most `most`, in no order; costs what it finds.
  /// A container that never had a child is due `unused_timeout_ms` after its last change; with 0, never.
  std::vector<std::string> due(std::int64_t now_ms, std::size_t most, std::int64_t unused_timeout_ms = 0,
                               zxid_t emptied_by = INT64_MAX) const;

  /// What clients limited, and what is there.
  const quotas& limited() const;
  std::vector<std::string> take_quota_warnings();

  /// Equal for equal trees (tree_sum.hpp).
  std::uint64_t sum() const;

  std::size_t node_count() const;  ///< the root counts once (ZooKeeper's "Node count" counts it twice)
  std::size_t ephemeral_count() const;
  std::size_t ttl_count() const;
  bool has_acls() const;  ///< false if no znode has been given an ACL other than world:anyone with all permissions
  std::size_t data_size() const;  ///< sum of path and data lengths, ZooKeeper's approximate_data_size
  /// What znodes, ACLs and sessions take, from kept counts. It is the same on all nodes.
  std::size_t memory_bytes() const;
  /// The size of the largest value, if that is above ZooKeeper's default limit (zk::max_frame); otherwise 0.
  std::size_t oversized_value_bytes() const;

  // ---- changing
  /// Applies one transaction; `zxid` is above the last one. Appends one entry per Change, in order. A transaction that
  /// does not fit the database (its node is missing, say) means that the replicas have diverged: throws
  /// std::logic_error, which stops the node: the database then holds a part of the transaction. So does a Change that
  /// this version doesn't know. Versions and counters are taken as they stand in the transaction. Opening a session
  /// that exists sets its timeout. The four built-in znodes are changed like others, but the root cannot be deleted.
  void apply(zxid_t zxid, wire::Transaction::Reader txn, std::vector<applied_change>& out);

  // ---- checkpoints
  /// Entries that changed since the last call (each once, as it is now), ordered by table: meta, acls, nodes by
  /// ascending key, sessions. The first call after construction has all, the first after `loaded` what changed since.
  /// No key is erased that was not in an earlier delta or loaded.
  state_delta take_delta();
  /// The same, but the rows are still to be made (state_changes.hpp).
  state_changes take_changes();
  /// Only the oldest changes whose checkpoint_cost() reaches `max_bytes`. If others remain, the delta is partial, and later ones may
  /// erase keys that no delta had.
  state_changes take_changes(std::size_t max_bytes, std::size_t page_bytes = 4096);
  /// Makes take_changes() return the pending znodes in the order of their keys. This is too slow for a tree that serves.
  void sort_changes();
  std::size_t delta_size() const;  ///< how many entries take_delta would yield now
  /// Restores entries of a checkpoint into a fresh database: nodes by ascending key, the other tables before, after or
  /// between; then `loaded`, which checks what only the whole can tell. Both throw std::runtime_error with what is
  /// wrong when an entry cannot be right; the database is then of no use. Unknown keys of `meta` are ignored.
  void load(const state_entry& e) { load(e.where, e.key, e.value); }
  void load(table, std::uint64_t key, std::string_view value);
  /// The same for znodes that another thread has made of their rows. None may be making more when `loaded` is called.
  void load(made_znodes&&);
  void loaded(zxid_t);
  /// Before the first `load`: about so many entries will come, which makes it faster.
  void expect(std::size_t entries);

 private:
  void begin_loading();
  struct impl;
  std::unique_ptr<impl> impl_;
  zxid_t zxid_ = 0;
};

}  // namespace troupe::tree
