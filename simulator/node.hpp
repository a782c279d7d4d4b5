#pragma once
/// One simulated node: the real actors, over a simulated disk. What is left out of a real node is
/// the supervisor, the gateway and the peer links: there its messages leave for the simulated world.

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "persistence/store/log_store.hpp"
#include "schema/levels.hpp"
#include "server/node/core_wiring.hpp"
#include "simulator/disk/disk.hpp"
#include "simulator/peer_port.hpp"
#include "simulator/restart_checker.hpp"
#include "simulator/stage.hpp"
#include "simulator/world.hpp"

namespace troupe::sim {

/// The actors that run; those of the disk take virtual time.
enum part : std::size_t {
  part_commit,
  part_broadcast,
  part_election,
  part_tracker,
  part_notifier,
  part_resources,
  part_status,
  part_log,
  part_state,
  part_reader,
  part_flusher,
  part_first_syncer
};
inline constexpr std::size_t parts = part_first_syncer + persistence::sync_lanes;
constexpr bool is_of_disk(std::size_t part) { return part >= part_log; }
const char* name_of(std::size_t part);

/// The keys in which the files of the nodes differ.
struct configuration_file {
  std::vector<zab::member> members;  ///< empty: a standalone node without a peer address
  bool auto_bootstrap = true;
  std::size_t memory_bytes = 0;  ///< 0: as the seed says
  bool members_from_file = false;
  std::uint64_t disk_unit_bytes = 0;  ///< not 0: the default limits of the disk apply, with this for each MiB
  std::string ensemble{};             ///< empty: the default name. Only a mistake of the operator sets it
  std::string peer_secret{};          ///< likewise; no other node has that secret
};

struct node {
  node(node_id i, world& w) : id(i), on_disk(w.chance_of("disk " + std::to_string(i))) {}
  node(const node&) = delete;

  const node_id id;
  disk on_disk;
  std::shared_ptr<const disk::image> copy;  ///< of its files, which an operator has put away

  // ---- what its operator decides
  configuration_file file;
  std::string host;                          ///< its machine
  bool in_service = true;                    ///< false: nobody starts it
  std::optional<level_t> installed_release;  ///< nothing: each start draws one, as the seed says
  std::int64_t certificate_expires_s = 0;    ///< 0: it has no certificate
  /// Which ensemble its data belongs to. Each one has an observer of its own.
  std::size_t lineage = 0;
  zab::instance_id instance = 0;  ///< of its data directory, at its last start

  // ---- its life
  bool up = false, paused = false, stalled = false;  ///< stalled: its disk does not answer
  bool refused = false;                              ///< its data are damaged: an operator must wipe them
  bool restart_planned = false;
  bool forsaken = false;          ///< faults are over, and nobody starts it: the others must do without it
  bool tree_released = false;     ///< its commit actor has only an empty placeholder
  bool copying = false;           ///< its checkpoint is being replaced by a leader's, chunk by chunk
  level_t release = known_level;  ///< the level that its executable knows
  std::string dying;              ///< it wants to stop, and why
  std::uint64_t boot = 0;         ///< counts starts
  std::map<node_id, std::deque<std::function<void()>>> parked;  ///< what came while it was paused, by link; 0: clients
  std::int64_t started_ms = 0;                                  ///< on its monotonic clock
  /// Since its start, it has received an introduction from the ensemble that counts while it had no data.
  bool has_met_ensemble = false;
  bool damaged = false;  ///< rot or a lost commit hit its disk since it was last wiped, whether that was noticed or not

  // ---- its disk
  std::int64_t busy_after_write_us = 0;  ///< a slow disk: after each write the log writer gets no turn for so long
  std::int64_t busy_until_us = 0;
  bool disk_is_shared = true;     ///< The disk has the seed's slow syncs, until the operator repairs it.
  bool checkpoint_hangs = false;  ///< the checkpointer gets no turn, while the log works
  bool nearly_full = false;       ///< the disk reports next to no free space, but takes all writes

  // ---- its clocks
  std::int64_t clock_offset_us = 0, wall_offset_ms = 0;
  int drift_permille = 0;
  std::optional<std::int64_t> frozen_us;  ///< where its monotonic clock stands still

  // ---- its actors
  std::unique_ptr<actors::environment> env;
  std::unique_ptr<node_stats> stats;
  actors::node_inboxes inboxes;
  std::uint64_t step_work = 0;
  std::optional<peer_port> port;
  std::shared_ptr<virtual_restart_checker> checker;  ///< null before the first start
  std::array<seat, parts> seats;
  const zab::zab_peer* zab = nullptr;
  const commit::commit_processor* processor = nullptr;
  const persistence::log_store* log = nullptr;

  commit::role role = commit::role::looking;
  epoch_t epoch = 0;
  bool decides_alone = false;   ///< as its supervisor knows it
  zxid_t members_logged = 0;    ///< where its log ended when it last changed its members
  std::int64_t elected_us = 0;  ///< when it was last seen to gather followers
  /// When it last changed its role, or went on after a pause: what leaves it in the same moment was under way before.
  std::int64_t turned_us = 0;

  /// A simulated certificate is always so close to its expiry that it draws a warning.
  void report_certificate() const {
    stats->certificate_ends_s = certificate_expires_s;
    stats->warned_certificate_expires_s = certificate_expires_s;
    stats->certificate_warning_from_s = 1;
  }
};

}  // namespace troupe::sim
