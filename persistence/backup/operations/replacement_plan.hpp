#pragma once
/// Decides whether `restore` or `recover` may replace the data of nodes, from which source, and with which members. Pure.
/// A stopped node and a running node are both an orders::node_state, so the same guards hold for both.

#include <functional>
#include <map>

#include "cluster/orders/order.hpp"
#include "persistence/backup/operations/new_timeline.hpp"
#include "persistence/backup/worker/lease.hpp"

namespace troupe::backup {

/// The ensemble needs no recovery.
class quorum_serves : public std::runtime_error {
 public:
  using runtime_error::runtime_error;
};

/// The node whose configuration the command has.
struct local_node {
  node_id id = 0;  ///< 0: the command names only directories
  std::filesystem::path data{};
  zab::membership listed{};                ///< in the configuration file
  std::optional<endpoint> peer_address{};  ///< nothing: the node is standalone
  std::uint64_t memory_bytes = 0;          ///< the key `memory`; 0: unknown
};

struct ensemble_survey {
  std::vector<orders::node_state> states{};  ///< of the nodes that have answered, by id
  std::map<node_id, std::string> absent{};   ///< why each other member has not
  std::map<node_id, endpoint> addresses{};

  const orders::node_state* find(node_id) const;
  std::vector<node_id> ids_where(const std::function<bool(const orders::node_state&)>&) const;
  /// They do not answer the command, but are connected to a node that does.
  std::vector<node_id> hidden() const;
  /// They serve, and the node with this id is neither one of them nor connected to them.
  std::vector<node_id> serving_without(node_id) const;
};

struct repository_view {
  bool named = false;
  bool remembered = false;  ///< a data directory has used a repository
  std::string problem{};    ///< why it cannot be read
  bool is_forked = false;   ///< the problem is that the operator has to choose a timeline
  orders::position end{};   ///< of what can be restored
  zxid_t once_held = 0;     ///< the last transaction that was archived, restorable or not
  known_epoch last_epoch{};
  lease_term lease{};
};

struct replacement_input {
  local_node here{};
  bool runs = false;               ///< a node has the lock of `here.data`
  orders::node_state directory{};  ///< what `here.data` shows, or what the named directories hold together
  std::size_t named_directories = 0;
  ensemble_survey nodes{};
  repository_view repository{};  ///< for a recovery, and for a restore that reaches only some nodes
  std::int64_t now_ms = 0;
  std::uint64_t restored_tree_bytes = 0;  ///< in memory; 0: the backup has not been read

  bool reaches_only_some() const { return !nodes.states.empty() && nodes.absent.size() > nodes.absent.count(here.id); }
};

enum class replacement_kind : std::uint8_t { restore, recover_running, recover_stopped };
enum class recovery_choice : std::uint8_t { undecided, data, repository };

struct replacement_request {
  replacement_kind kind = replacement_kind::recover_running;
  recovery_choice choice = recovery_choice::undecided;
  bool ignore_lease = false;
  bool replace_serving = false;
  bool accepts_data_loss = false;  ///< a restore may change only this node, although the stopped voters can outvote it
};

struct replacement_plan {
  node_id source = 0;         ///< has the new history first
  zab::membership members{};  ///< none: those of the configuration files, which must all take part in the first epoch
  std::uint8_t wanted_voters = 0;
  epoch_t epoch_of_nodes = 0;                 ///< the highest that they have reported
  std::map<node_id, std::string> left_out{};  ///< these nodes answer, but cannot take new data, for this reason
  bool replaces_serving = false;
  bool awaits_lease = false;  ///< the unreachable nodes may be alive until the repository's lease has expired

  // ---- of a recovery
  orders::position newest{};    ///< of the nodes
  orders::position archived{};  ///< the end of the repository, if that counts
  bool from_repository = false;
  epoch_t first_epoch = 0;

  /// The last transaction that a recovery keeps.
  zxid_t zxid() const { return from_repository ? archived.last : newest.last; }
};

/// A refusal throws std::runtime_error, or invalid_request if the operator has to change an option or make a choice.
replacement_plan plan_replacement(const replacement_input&, const replacement_request&);

/// The plan only estimates the size of the new data. Throws std::runtime_error if a node that takes part has no room for the real size.
void require_room_for_checkpoint(const ensemble_survey&, const replacement_plan&, std::uint64_t checkpoint_bytes);

struct first_restore_plan {
  std::string reason_to_skip{};
  std::vector<node_id> awaited{};  ///< they may have data; without them or a reason to skip, the node restores
};

/// `restore --once`. An empty node may have lost its disk long after the restore, so every other member must be empty too.
first_restore_plan plan_first_restore(const local_node&, bool has_data, const ensemble_survey&);

/// True if the zxids tell which of the two has more writes.
bool are_comparable(const orders::position& nodes, const orders::position& archived);

/// "node 1", "nodes 1, 2".
std::string node_list_text(const std::vector<node_id>&);

}  // namespace troupe::backup
