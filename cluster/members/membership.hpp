#pragma once
/// Who belongs to the ensemble, and what a quorum of it is.

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/members/history_identity.hpp"
#include "cluster/members/instances.hpp"
#include "schema/endpoint.hpp"
#include "schema/ids.hpp"

namespace troupe::zab {

struct member {
  node_id id = 0;
  bool observer = false;     ///< learns, never votes
  std::uint32_t weight = 1;  ///< of its vote; a voter of weight 0 never wins an election and adds nothing to a quorum
  /// ZooKeeper's hierarchical quorums: a majority of the groups, in each of them by a majority of its weight. 0: there are none.
  std::uint32_t group = 0;
  endpoint address{};    ///< for the other nodes
  endpoint clients{};    ///< for clients; port 0: nobody has said
  bool leaving = false;  ///< belongs only until the change that is under way has ended
  /// ZooKeeper's second port. Nobody listens there; /zookeeper/config only shows it. 0: the port shown is made up.
  std::uint16_t election_port = 0;

  bool operator==(const member&) const = default;
};

/// What tells one ensemble's history from another's. The founding record states it once, and every later members record repeats it.
struct ensemble_identity {
  std::uint64_t id = 0;  ///< Random. 0: the ensemble has no identity yet.
  zxid_t since = 0;      ///< The zxid of the founding record.
  std::int64_t created_ms = 0;
  bool automatic = false;  ///< Founded by nodes without data that the operator had not marked as new.
  std::vector<ancestor> ancestors{};
  // Later records change only the following.
  instance_table instances{};
  /// After a recovery: while there are fewer voters, an observer gets a vote once it is in sync. Any other change of members ends that.
  std::uint8_t wanted_voters = 0;

  history_identity history() const { return {id, ancestors}; }
  std::string text() const;  ///< The id as 16 hexadecimal digits.
};

struct membership {
  std::vector<member> members;
  /// As long as a change is under way: those before it. A quorum is then one of both.
  std::vector<member> former{};
  /// Grows with each change; 0: there was none, and each node's own configuration gives the addresses.
  std::int64_t version = 0;

  /// Those who voted before the last change, until that is certainly committed: one of them may be the only one who has it, and has
  /// to lead until the others do.
  std::vector<node_id> may_still_lead{};

  ensemble_identity identity{};
  /// The id that every peer connection is checked against: that of a committed founding record. 0: any ensemble may connect.
  std::uint64_t binding_id = 0;
  /// Those of the last members record that is known to be committed. Peer connections are checked against them.
  instance_table committed_instances{};

  // ---- how this node's configuration file has changed the addresses (addresses.hpp)
  bool from_file = false;          ///< The key members-from-file.
  bool moved = false;              ///< The file names only other machines than the log.
  std::vector<member> recorded{};  ///< `members` as the log has them. Empty: the file was not applied.

  /// The ensemble has always been one node.
  bool is_single() const { return version == 0 && members.size() == 1; }
  /// A single node that bootstrapped itself may be a wiped member of an older ensemble, which must be able to reach it.
  bool is_provisional() const { return identity.automatic && is_single(); }

  const member* find(node_id) const;
  bool may_lead(node_id) const;
  bool votes(node_id) const;  ///< a voter with weight above 0
  /// True if the voters in `ids` hold more than half of all weight. Ids that do not vote add nothing.
  bool quorum(const std::vector<node_id>& ids) const;
  std::size_t voters() const;
  /// Equal for two lists that have the same quorums, whatever their addresses and observers. Never 0.
  std::uint32_t voters_digest() const;
};

/// From `before` to `after`, until the change has ended.
membership between(const membership& before, const std::vector<member>& after);

/// "1, 2, 3", for messages.
std::string ids_text(const membership&);

/// The error for a peer whose ensemble has another id. `ours` is 0 for data that has no identity.
std::string another_ensemble(node_id peer, std::uint64_t theirs, std::uint64_t ours);

}  // namespace troupe::zab
