#pragma once
/// What preparation sees: the database plus everything that is proposed but not yet applied.
///
/// Each pending transaction leaves, for every znode and session that it touches, the state they will have; the entry
/// goes when the last pending transaction that touched it is applied, since the database then says the same.
/// Transactions are applied in the order in which they were committed here, so they are numbered 1, 2, 3...
///
/// A transaction is prepared between `begin` and `commit`; `rollback` takes back all it touched, counters of parents
/// included (ZOOKEEPER-1624).

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cluster/commit/name_windows.hpp"
#include "cluster/tree/acl.hpp"
#include "cluster/tree/database.hpp"
#include "schema/bytes.hpp"
#include "schema/ids.hpp"

namespace troupe::commit {

class transaction_builder;

/// Ephemerals that go in the transaction that ends their session, by the bytes that their deletes take
/// (overlay::ephemeral_cost): it cannot be refused and must fit a frame between nodes (in ZooKeeper it may not,
/// ZOOKEEPER-4306). One more is refused with QUOTAEXCEEDED, unless the configuration allows more: those become orphans.
/// So much may also be of ACLs in a transaction, beyond the bound on its size.
inline constexpr std::size_t max_session_ephemeral_bytes = std::size_t{16} << 20;

struct node_state {
  bool exists = false;
  std::int32_t version = 0, creates = 0, aversion = 0;
  std::int64_t children = 0;
  session_id ephemeral_owner = 0;
  bool goes_by_itself = false;  ///< a container, or with a time to live
  tree::acl_ref acl;
  std::uint64_t data_txn = 0;  ///< the last pending transaction that set its data; 0, or applied: the database has them
  std::uint32_t data_change = 0;  ///< the number of the change in it
  std::uint64_t create_txn = 0;   ///< the pending transaction that created it; 0, or applied: the database has it
};

class overlay {
 public:
  /// Forgets all that is pending; from now on stands over `db`.
  void reset(const tree::database* db);

  /// Of the ensemble, once all that is pending is applied: what may be written behind it (schema/levels.hpp).
  level_t level() const { return level_; }
  zxid_t applied_zxid() const { return db_->zxid(); }
  void raise_level(level_t to) { level_ = to; }
  void fit_to_free_memory(std::size_t free_bytes) { listed_.fit_to_free_memory(free_bytes); }

  node_state look(std::string_view path) const;
  /// The data that a znode which exists will have; null tells from empty. `preparing`: the transaction between begin and
  /// commit. Valid until the next change of any kind.
  std::string_view data_of(std::string_view path, const transaction_builder& preparing) const;
  /// Names, sorted. Looks at every entry if something is pending below the znode.
  std::vector<std::string> children_of(std::string_view path) const;
  /// Some of them, at a cost that follows what is chosen. `few`: all of so many are sorted each time.
  extension::child_names some_children(std::string_view path, const extension::child_choice&,
                                       std::size_t few = few_children);
  /// The paths below a znode that exists, children before their parents. Each costs its length and 64 of `room`; if some are
  /// pending, so does each entry of the overlay cost 1. Nothing if `room` is used up.
  std::optional<std::vector<std::string>> descendants_of(std::string_view path, std::size_t& room) const;
  /// The Stat that a znode which exists will have. Its zxids and times are `undecided` where a pending transaction sets them.
  zk::stat stat_of(std::string_view path, const transaction_builder& preparing) const;
  static constexpr std::int64_t undecided = -1;
  /// Exists, and no pending transaction closes it.
  bool session_alive(session_id) const;
  /// Paths of the ephemerals that the session will have once all is applied, sorted.
  std::vector<std::string> ephemerals_of(session_id) const;
  session_id session_with_orphans() const { return db_->session_with_orphans(); }
  /// Some of those that will still be there once all is applied, by their ephemeral_cost.
  std::vector<std::string> orphans_of(session_id, std::size_t most_bytes) const;

  /// Containers and znodes with a time to live that are to go, and of which nothing is pending.
  std::vector<std::string> due(std::int64_t now_ms, std::size_t most, std::int64_t unused_timeout_ms,
                               zxid_t emptied_by) const;

  /// What the deletes of its ephemerals will take in the transaction that ends the session. Bytes, rounded up.
  std::size_t ephemeral_bytes(session_id);
  static std::size_t ephemeral_cost(std::string_view path, const tree::acl_ref&);
  std::size_t max_ephemeral_bytes = max_session_ephemeral_bytes;  ///< of a session: the configuration's

  bool reserves_keeper_paths = false;  ///< the configuration's (clickhouse/features.hpp)

  bool enforces_quotas = false;  ///< the configuration's; without it the next two are not asked
  /// False: that would go past a hard limit of a quota above the znode. What is pending counts.
  bool fits_quotas(std::string_view path, tree::quota_use more) const;
  /// The transaction in preparation changes what the quotas above the znode count.
  void count_for_quotas(std::string_view path, tree::quota_use change);

  void begin();
  node_state& touch(std::string_view path);  ///< valid until the next touch
  /// Change number `change` of the transaction in preparation sets the data of this znode.
  void sets_data(node_state& n, std::size_t change) const {
    n.data_txn = current();
    n.data_change = static_cast<std::uint32_t>(change);
  }
  void creates(node_state& n) const { n.create_txn = current(); }
  // Before the znode itself is touched: these may be the first to count what the session has.
  void add_ephemeral(session_id, std::string_view path, const tree::acl_ref&);
  void remove_ephemeral(session_id, std::string_view path, const tree::acl_ref&);
  /// Another ACL. Only for the count.
  void change_ephemeral(session_id, std::string_view path, const tree::acl_ref& from, const tree::acl_ref& to);
  void open_session(session_id);
  void close_session(session_id);
  void commit(shared_bytes transaction = {});  ///< its bytes, for those who ask for the data in it
  void rollback();

  /// The oldest pending transaction is applied. Throws std::logic_error if none is pending.
  void applied();
  std::uint64_t pending() const { return committed_ - applied_; }
  std::uint64_t applied_count() const { return applied_; }
  std::size_t pending_bytes() const { return pending_bytes_; }           ///< of the transactions
  std::size_t size() const { return nodes_.size() + sessions_.size(); }  ///< entries; 0 when nothing is pending

 private:
  struct text_hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view s) const { return std::hash<std::string_view>{}(s); }
  };
  struct node_entry {
    node_state state;
    std::uint64_t last = 0;  ///< number of the last transaction that touched it
  };
  struct pending_ephemeral {
    std::uint64_t number;
    std::string path;
  };
  struct session_entry {
    bool opened = false, closing = false;
    std::uint64_t last = 0;
    std::deque<pending_ephemeral> ephemerals;  ///< created by transactions that are pending
  };
  using node_map = std::unordered_map<std::string, node_entry, text_hash, std::equal_to<>>;
  struct touched_node {
    node_map::value_type* at;
    node_entry before;
    bool inserted;
  };
  struct touched_session {
    session_id id;
    bool opened, closing;
    std::uint64_t last;
    bool inserted;
  };
  struct mark {
    std::uint64_t number;
    node_map::value_type* node;  ///< null: `session`
    session_id session;
  };

  std::uint64_t current() const { return committed_ + 1; }
  void visit_children_before_current(std::string_view path, const name_windows::visitor&) const;
  node_state from_database(std::string_view path) const;
  session_entry& touch_session(session_id);
  void count_ephemeral(session_id, std::int64_t bytes);
  void forget_session(session_id, std::uint64_t number);

  const tree::database* db_ = nullptr;
  level_t level_ = first_level;
  node_map nodes_;
  std::unordered_map<session_id, session_entry> sessions_;
  std::deque<shared_bytes> transactions_;  ///< that are pending, oldest first
  std::size_t pending_bytes_ = 0;          ///< of them
  std::deque<mark> marks_;                 ///< what each pending transaction touched, oldest first
  std::uint64_t committed_ = 0, applied_ = 0;
  std::vector<touched_node> nodes_touched_;  ///< by the one in preparation, each once
  name_windows listed_;                      ///< without what the one in preparation changes
  std::vector<touched_session> sessions_touched_;
  /// Of sessions whose ephemerals changed since we lead, until their end is prepared.
  std::unordered_map<session_id, std::size_t> ephemeral_bytes_;
  std::vector<std::pair<session_id, std::int64_t>> counted_;  ///< by the transaction in preparation
  struct quota_change {
    std::uint64_t number;  ///< of the transaction
    std::string quota;
    tree::quota_use change;
  };
  std::deque<quota_change> quota_changes_;  ///< that are pending, oldest first
  std::unordered_map<std::string, tree::quota_use, text_hash, std::equal_to<>> quota_use_;  ///< their sums
  void forget_quota_change(const quota_change&);
};

}  // namespace troupe::commit
