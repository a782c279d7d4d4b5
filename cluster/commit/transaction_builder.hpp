#pragma once
/// The changes of one transaction while it is prepared, and their form on the wire (records.capnp Transaction).

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/tree/acl.hpp"
#include "schema/bytes.hpp"
#include "schema/epoch_chain.hpp"
#include "schema/ids.hpp"
#include "schema/levels.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::commit {

/// One Change to be. Views must live until the transaction is built.
struct change_draft {
  enum class kind : std::uint8_t { check, create, del, set_data, set_acl, open_session, close_session, raise_level };
  kind what = kind::check;
  zk::op op = zk::op::check;
  std::string_view path, data;  ///< open: `data` is the secret password, or empty
  std::string acl;              ///< canonical; empty = open to all
  session_id session = 0;       ///< create: ephemeral owner; open and close: the session
  std::int32_t number =
      0;  ///< create: parentCreates; set_data, set_acl: the new version; open: timeout; raise: the level
  tree::acl_ref acl_before{};          ///< del, set_data: the znode's ACL before it
  bool leaves_orphans = false;         ///< close
  std::size_t deleted_data_bytes = 0;  ///< del, if a client asked for it
};

/// The level that the ensemble must have for this change to be written: the one place that decides it.
level_t level_of(const change_draft&);

/// What all RemoveRecursive of one transaction may look at, by the costs of overlay::descendants_of. It limits the time of
/// the step, and the size of the transaction.
inline constexpr std::size_t max_removal_cost = std::size_t{256} << 10;

class transaction_builder {
 public:
  /// `max_acl_bytes`: what the ACLs of all its changes may take.
  explicit transaction_builder(std::size_t max_acl_bytes = SIZE_MAX);

  std::vector<change_draft> changes;
  std::string result;    ///< of a request type of one's own: its reply
  std::size_t acl_room;  ///< bytes that the ACLs of further changes may take
  std::size_t removal_room = max_removal_cost;
  std::int32_t call = 0;                  ///< Transaction.call
  zk::op call_op = zk::op::notification;  ///< Transaction.callOp, which is written only with `call`
  /// A path that has no other home while the transaction is prepared.
  std::string_view keep(std::string path) { return kept_.emplace_back(std::move(path)); }
  void clear() {
    changes.clear();
    result.clear();
    call = 0;
    kept_.clear();
    acl_room = max_acl_bytes_;
    removal_room = max_removal_cost;
  }

  /// Of all acl_before. Counts until it is more than `most`: a few small changes may ask for gigabytes.
  std::size_t acl_before_bytes(std::size_t most) const;
  level_t level() const;  ///< that the ensemble must have
  /// `previous`: Transaction.previousZxid.
  shared_bytes build(session_id, std::int64_t time_ms, node_id origin, std::uint64_t request_id, epoch_id = 0,
                     zxid_t previous = 0);

 private:
  std::size_t max_acl_bytes_;
  std::deque<std::string> kept_;
  std::vector<std::uint64_t> scratch_;  ///< first segment of every message; stays zero between two
};

/// A copy of a transaction that an earlier leader may have built, for its place in the present epoch.
shared_bytes placed_in_epoch(const shared_bytes& transaction, epoch_id, zxid_t previous);

}  // namespace troupe::commit
