#pragma once
/// What one seed stands for: the ensemble, the workload, and which faults come how often.

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "simulator/scenarios.hpp"

namespace troupe::sim {

/// Chances are per second of virtual time and per ensemble, in thousandths: 1000 is about one a second.
struct options {
  std::uint64_t seed = 1;
  sim::scenario scenario;

  // ---- the ensemble
  int voters = 3, observers = 0, clients = 4;
  std::uint32_t last_weight = 1;  ///< of the last voter
  std::int64_t zab_tick_ms = 20, session_tick_ms = 50;
  std::int64_t tick_ms = 100, ping_interval_ms = 50, sync_timeout_ms = 400, init_timeout_ms = 2000;
  std::int64_t min_session_timeout_ms = 300, max_session_timeout_ms = 4000, link_timeout_ms = 600;
  std::int64_t answer_timeout_ms = 300, gather_timeout_ms = 1000, election_finalize_ms = 50;
  std::uint64_t snapshot_distance = 40, log_retain = 20;
  std::size_t snapshot_distance_bytes = 64 << 20, log_retain_bytes = 1 << 30, max_request_bytes = 0xfffff;
  std::size_t window_bytes = 4000, chunk_bytes = 1000;
  std::uint32_t max_counter = 0xffffffff;  ///< small: epochs roll over
  bool overlaps_batches = false;           ///< leaders pace their batches, and syncs overlap, as on slow disks
  bool leader_priorities = false;          ///< the nodes have different ones

  // ---- how long, how much
  std::int64_t faults_ms = 6000;  ///< virtual time with faults; then all are healed
  int keys = 6;                   ///< paths that clients work on
  std::int64_t think_us = 20000;  ///< a client's mean time between calls
  int depth = 2;                  ///< calls of a client under way at most
  int readers = 0;                ///< so many clients only sync and read, and do not wait for answers
  std::size_t data_bytes = 0;     ///< of the largest values; most are small
  int identities = 0;             ///< so many users there are, 3 at most: clients prove some, and ACLs name them
  bool super_user = false;        ///< the first of them may do everything
  bool sasl = false;              ///< nodes offer it, some clients log in, and ACLs name them
  bool read_only_mode = false;    ///< of the nodes; some clients are content with it
  bool rare_operations = false;   ///< clients ask them too, and set a quota
  bool enforces_quotas = false;
  bool local_sessions = false;
  bool linearizable_reads = false;        ///< of the nodes
  bool linearizable_clients = false;      ///< some clients ask for such reads on their connections
  std::size_t closing_bytes = 0;          ///< a session with more of ephemerals leaves orphans; 0: as it ships
  std::uint64_t step_work = 0;            ///< the budget of one step (base/work.hpp); 0: as it ships
  std::size_t write_window_bytes = 0;     ///< beyond it the leader queues writes by session; 0: as it ships
  std::uint64_t requests_per_second = 0;  ///< a limit on all clients of a node together; 0: none
  std::size_t max_outstanding = 4096, max_outstanding_total = 20'000;  ///< of a connection, of a node: more is not read

  // ---- the library's clients
  int subscribers = 0;                 ///< actor clients, beside the others
  int writers = 0;                     ///< actor clients that write, likewise
  std::size_t subscription_bytes = 0;  ///< that a node keeps and sends at a time for subscribers; 0: as it ships

  int watchers = 0;      ///< ZooKeeper clients with persistent watches, beside the others
  bool backups = false;  ///< are taken, and restored at the end

  // ---- the network
  std::int64_t delay_us = 300, jitter_us = 500;
  std::int64_t client_bytes_per_ms = 0;  ///< of each client's link, in each direction; 0: unlimited
  std::int64_t slow_us = 0;  ///< now and then a frame takes up to so much longer, and holds up those behind it
  int break_link = 0, partition = 0, one_way = 0, clog = 0, cut_client = 0, repeat_vote = 0, heal = 300;

  // ---- nodes
  int crash = 0, crash_all = 0, power_cut_share = 50;  ///< of 100 crashes
  int crash_in_write = 0;                              ///< at the n-th operation of the disk
  int pause = 0, stop = 0, rolling_restart = 0;        ///< stop: as by SIGTERM
  int upgrade = 0;  ///< the ensemble begins with the release before; so many of 100 starts are with this one
  std::int64_t down_ms = 1000;  ///< at most, then restarted
  std::int64_t pause_ms = 800;
  int drift_percent = 0;  ///< of monotonic clocks, at most
  int wall_jump = 0;      ///< jumps of a node's wall clock
  int freeze_clock = 0;   ///< a node's monotonic clock stands still, for pause_ms at most, and goes on from there

  // ---- what waits for its moment (occasions.cpp)
  int freeze_leader = 0;  ///< the leader is paused for so long that the others elect another
  std::int64_t freeze_ms = 2600;
  int move_client = 0;      ///< a client goes elsewhere at once, while its calls are still on their way to the leader
  int older_copy = 0;       ///< a voter is started on an older copy of its files, mostly while another one lags
  int wipe_behind = 0;      ///< a voter is wiped while another one lags, and those that have everything are down
  int rot_apart = 0;        ///< all are killed, and each has another record of its log damaged
  int maroon = 0;           ///< a node is cut off from the others for so long that it serves those who only read
  int hide_elected = 0;     ///< of 100: whoever was just elected is hidden from the other voters
  int fail_truncation = 0;  ///< of 100: the disk fails while its log is truncated
  int crash_in_copy = 0;    ///< of 100 ms: a node that copies a checkpoint is killed, or loses its links

  // ---- changes of the ensemble (changing.cpp)
  int change_members = 0, hand_over = 0;
  bool groups = false;  ///< a change of all members may put them into groups

  // ---- an operator who follows the manual (ensemble_operator.hpp)
  int operate = 0;  ///< how often a procedure begins
  int spares = 0;   ///< machines beside the first members

  int recovery = 0;  ///< how often a command for backups or disasters is run (recovery_operator.hpp)

  // ---- disks
  std::int64_t sync_us = 200, slow_sync_us = 0;
  int stall = 0, io_error = 0, disk_full = 0, rot = 0, wipe = 0, lost_commit = 0;
  std::int64_t stall_ms = 1000;
  int slow_disk = 0;                   ///< a disk, mostly the leader's, takes long for each write, for some seconds
  std::size_t max_unsynced_bytes = 0;  ///< 0: as it ships
  int small_disk = 0;                  ///< KiB: each disk has no more room than that, and nothing but its node fills it

  // ---- memory
  int small_memory = 0;        ///< KiB: each node has room for between this and twice as much of tree and buffers
  std::size_t pool_bytes = 0;  ///< for the requests, replies and events of clients; 0: as it ships

  // ---- the observer
  std::set<std::string> disabled_checks;
  bool trace = false;  ///< to stderr, as it happens
};

/// Swarm: half of the seeds switch most fault kinds off, so that what needs one kind often gets it often.
/// `selection` is that of `draw_scenario`.
options random_options(std::uint64_t seed, std::string_view selection = {});

}  // namespace troupe::sim
