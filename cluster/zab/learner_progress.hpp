#pragma once
/// What a leader knows of one learner: how far the conversation with it has come, and what it has of our history.

#include <cstdint>
#include <deque>
#include <optional>

#include "cluster/health/node_health.hpp"
#include "cluster/zab/discovery_quorum.hpp"
#include "cluster/zab/messages.hpp"
#include "schema/ids.hpp"

namespace troupe::zab {

/// About how much a connection has to carry for these records.
inline std::size_t diff_bytes(const log_records& records) {
  std::size_t bytes = 0;
  for (const auto& record : records) bytes += record.payload.size() + 32;
  return bytes;
}

struct learner_progress {
  /// In the order in which a learner passes through them; from `finding_place` to `streaming` it may go back.
  enum class stage {
    informed,         ///< it spoke FollowerInfo (the paper's CEPOCH)
    epoch_sent,       ///< it was sent LeaderInfo (NEWEPOCH)
    epoch_acked,      ///< it answered AckEpoch (ACK-E)
    finding_place,    ///< we read in our log on disk where its history leaves ours
    truncating,       ///< it was sent Trunc
    copying,          ///< it is being sent our checkpoint (SNAP)
    streaming,        ///< it is being sent the records that it lacks (DIFF)
    new_leader_sent,  ///< it was sent NewLeader (NEWLEADER), and proposals from now on
    synced            ///< it answered AckNewLeader (ACK-LD): its acks count for commits
  };

  node_id id = 0;
  bool voter = false;
  stage at = stage::informed;

  // ---- what it told of itself
  instance_id instance = 0;
  std::uint8_t leader_priority = 0;
  std::uint64_t memory_bytes = 0;    ///< 0: unknown
  std::vector<node_id> unreached{};  ///< from its last pong
  epoch_t accepted_epoch = 0;
  discovery_answer answer;  ///< its AckEpoch
  zxid_t last = 0;          ///< where its log ends
  resume_point resume;
  std::optional<health::node_health> health{};  ///< from its last pong

  /// It may have forgotten what it acknowledged and promised: it counts only beside every other voter.
  bool forgetful() const { return answer.data != voter_data::intact; }

  // ---- its log, as we fill it
  zxid_t sent = 0;
  zxid_t acked = 0;  ///< on its disk
  struct chunk {
    zxid_t last;
    std::size_t bytes;
  };
  std::deque<chunk> in_flight;  ///< of the DIFF, not yet on its disk
  std::size_t in_flight_bytes = 0;
  std::uint64_t log_read = 0;  ///< serial of the read of our log for it; 0: none is in flight

  // ---- a learner with less memory: leader::replay_may_not_fit
  std::uint64_t replayed_bytes = 0;
  std::uint64_t replay_limit_bytes = 0;
  bool must_replay = false;  ///< a further copy would not help

  // ---- our checkpoint, as it copies it and catches up from there
  std::uint8_t copied_percent = 0;
  health::node_health leader_health_before_copy;
  std::optional<std::int64_t> copied_ms;  ///< set from the end of the copy for as long as the log is kept for it
  std::int64_t gained_bytes = 0;          ///< since then: what it was sent, less what was proposed

  bool up_to_date = false;  ///< it was sent UpToDate: it serves clients

  // ---- early_commit.cpp
  zxid_t awaited = 0;   ///< its clients wait for the commit of this record
  zxid_t reported = 0;  ///< it knows that this record is on the leader's disk

  // ---- pings, by their serials
  std::uint64_t answered_ping = 0;   ///< the last one that it answered since its AckEpoch
  std::uint64_t confirmed_ping = 0;  ///< the last one that it answered since it is synchronised
  std::uint64_t witness_ping = 0;    ///< the one that every other voter must answer: see leader::ask_for_witnesses
  bool witnessed = false;            ///< they did, or need not

  std::int64_t heard_ms = 0;     ///< last sign of life
  std::int64_t progress_ms = 0;  ///< last step forward
};

}  // namespace troupe::zab
