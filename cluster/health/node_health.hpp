#pragma once
/// The state of a node's disk and memory. Each node measures its own, and learners report theirs to the leader.

#include <cstdint>
#include <limits>

#include "schema/ids.hpp"

namespace troupe::health {

/// The numbers are those of schema/zab.capnp and of the metrics.
enum class state : std::uint8_t { ok = 0, warning = 1, critical = 2 };

inline constexpr std::uint64_t unlimited = std::numeric_limits<std::uint64_t>::max();

/// The same on all nodes that are in sync.
struct tree_size {
  std::uint64_t bytes = 0;                  ///< tree::database::memory_bytes
  std::uint64_t oversized_value_bytes = 0;  ///< tree::database::oversized_value_bytes
  bool operator==(const tree_size&) const = default;
};

struct member_memory {
  node_id node = 0;
  std::uint64_t bytes = 0;    ///< its key `memory`
  std::uint64_t version = 0;  ///< grows with each change, and is at least the zxid at which a leader saw it
  bool operator==(const member_memory&) const = default;
};

/// The numbers are those of schema/status.capnp.
enum class disk_place : std::uint8_t { data_directory, log, checkpoint };

/// Why a node reports its disk space, and for which volume.
struct disk_shortage {
  enum class kind : std::uint8_t { reserve, no_room_for_copy, checkpoint_waits, inodes };
  kind cause = kind::reserve;
  disk_place place = disk_place::data_directory;
  std::uint64_t volume_bytes = 0;  ///< disk_budget::volume_bytes_for its checkpoint; 0: unknown
  bool stops_serving = false;      ///< the transaction log has no room for locks, so the node must not serve
  bool operator==(const disk_shortage&) const = default;
};

struct node_health {
  state disk_speed = state::ok;  ///< warning: recent writes of the log were slow; critical: they have stayed slow
  state disk_space = state::ok;  ///< disk_allowance::level
  state memory = state::ok;      ///< warning: near the limit; critical: at the limit
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t memory_used_bytes = 0;
  std::uint64_t memory_limit_bytes = 0;        ///< the key `memory`; 0: unknown
  std::uint64_t tree_limit_bytes = unlimited;  ///< the largest tree::database::memory_bytes that the node has room for
  tree_size tree{};                            ///< not in a pong
  disk_shortage shortage{};                    ///< not in a pong
  std::uint64_t log_lag_bytes = unlimited;     ///< disk_allowance::log_lag_bytes; not in a pong

  /// Whether the leader should hear of this before its next ping.
  bool is_news_after(const node_health& reported) const {
    const bool has_less_room = tree_limit_bytes < reported.tree_limit_bytes &&
                               reported.tree_limit_bytes - tree_limit_bytes > memory_limit_bytes / 50;
    return has_less_room || disk_speed != reported.disk_speed || disk_space != reported.disk_space ||
           memory != reported.memory;
  }
  std::uint64_t memory_free_bytes() const {
    return memory_limit_bytes > memory_used_bytes ? memory_limit_bytes - memory_used_bytes : 0;
  }
  bool has_bad_disk() const { return disk_speed == state::critical || disk_space == state::critical; }
  bool operator==(const node_health&) const = default;
};

/// Which writes the leader must refuse, given the health of the voters.
struct write_limits {
  bool space_low = false;  ///< writes that need disk space are refused
  std::uint64_t tree_limit_bytes = unlimited;
  node_id tree_limit_node = 0;                   ///< the voter with the least room
  std::uint64_t tree_ceiling_bytes = unlimited;  ///< the limit for the small ephemeral znodes that a full tree admits
  std::uint64_t delete_bytes = unlimited;        ///< disk_allowance::delete_bytes, as estimated for the followers

  bool operator==(const write_limits&) const = default;
};

}  // namespace troupe::health
