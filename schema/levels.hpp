#pragma once
/// Levels: how releases of Troupe serve together.
///
/// A release knows every level up to `known_level`. The ensemble has one, which is replicated state and only grows: its
/// leader raises it once every member knows a higher one (cluster/commit/roll_call.hpp). What an older release would not
/// understand, or would lose without a word, may be written only from its level on. A node never writes above the
/// ensemble's level, so a node may go back to the release before as long as that was not raised.
///
/// To add a change, a field, a message, a row of a checkpoint, or another meaning of one of them: give it a line in
/// `level_table`. The release's first line of a new level raises `known_level`. Whoever writes it asks `level_since`.

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe {

using level_t = std::uint16_t;

inline constexpr level_t first_level = 1;  ///< of the release that knew of no levels
inline constexpr level_t known_level = 8;  ///< of this one

struct level_row {
  /// As schema/*.capnp names it: "Struct.field", "Struct.field: another meaning", or "Struct: another form".
  std::string_view what;
  level_t since;
};

/// Everything that the first level does not have. Fields that an older release may safely ignore have its level.
inline constexpr level_row level_table[] = {
    {"Hello.highest", 1},
    {"Hello.challenge", 1},
    {"Hello.proof", 1},
    {"Proof.proof", 1},        // sent to those only who ask for it
    {"Change.raiseLevel", 2},  // written by the leader alone, when everybody knows the level that it names
    {"StateLevel.level", 2},
    {"Create.ephemeralOwner: container", 2},
    {"Create.ephemeralOwner: ttl", 2},
    {"AckEpoch.lost", 1},
    {"Pong.digestZxid", 1},
    {"Pong.digest", 1},
    {"Pong.digestForm", 1},
    {"Pong.health", 1},
    {"Health.diskSpeed", 1},
    {"Health.diskSpace", 1},
    {"Health.memory", 1},
    {"Health.diskFreeBytes", 1},
    {"Health.memoryUsedBytes", 1},
    {"Health.memoryLimitBytes", 1},
    {"Health.treeLimitBytes", 1},
    {"Zab.recordsWanted", 2},
    {"Zab.recordsFound", 2},
    {"RecordsFound.records", 2},
    {"RecordsFound.missing", 2},
    {"RecordsFound.serving", 2},
    {"RecordsFound.whole", 2},
    {"Zab.differs", 1},  // sent to those only who tell sums of their trees
    {"Request.session: 0 for a local one", 2},
    {"Request.pipeline", 1},
    {"Hello.clients", 1},
    {"AckEpoch.isNew", 1},
    {"Zab.noVote", 1},
    {"Zab.epochs", 1},
    {"AckEpoch.copied", 1},
    {"Zab.reached", 1},
    {"Reach.node", 1},
    {"Reach.zxid", 1},
    {"Change.op: reconfig", 3},
    {"BeginMembers.former", 3},
    {"BeginMembers.end", 3},
    {"SnapChunk.members", 3},  // there is none before
    {"Zab.successor", 3},
    {"Successor.node", 3},
    {"Successor.lastZxid", 3},
    {"Change.leavesOrphans", 3},
    {"StateSession.ended", 3},
    {"StateNode: compact", 4},  // cluster/tree/compact_row.hpp
    {"Hello.ensembleId", 1},
    {"AckEpoch.lacksAnnouncedMembers", 1},
    {"AckEpoch.votersDigest", 1},
    {"BeginMembers.identity", 5},
    {"EnsembleIdentity.id", 5},
    {"EnsembleIdentity.since", 5},
    {"EnsembleIdentity.createdMs", 5},
    {"EnsembleIdentity.automatic", 5},
    {"Hello.version: accepts the frames of backup.capnp", 5},  // whatever the level of the ensemble
    {"Hello.version: accepts the frames of status.capnp", 5},  // likewise
    {"Zab.introduction", 5},
    {"Introduction.members", 5},
    {"Introduction.serving", 5},
    {"Introduction.epochs", 5},
    {"Introduction.moving", 5},
    {"Change.op: ClickHouse", 5},
    {"StateMeta.nextSerial: local", 5},  // cluster/tree/tree_sum.hpp
    {"EnsembleIdentity.ancestors", 5},
    {"EnsembleIdentity.wantedVoters", 5},  // an older leader only does not promote spares
    {"Ancestor.id", 5},
    {"Ancestor.branchZxid", 5},
    {"EnsembleIdentity.bound", 6},
    {"EnsembleIdentity.retired", 6},
    {"NodeInstance.node", 6},
    {"NodeInstance.instance", 6},
    {"FollowerInfo.instance", 1},
    {"Hello.instance", 1},
    {"Hello.retired", 1},
    {"Hello.history", 1},
    {"Hello.moreProofs", 1},
    {"Hello.membersVersion", 1},
    {"Hello.expectedAt", 1},
    {"Notification.sender", 1},
    {"ElectionSender.epoch", 1},
    {"ElectionSender.zxid", 1},
    {"ElectionSender.peers", 1},
    {"AckEpoch.resumeZxid", 1},
    {"AckEpoch.resumeIndex", 1},
    {"AckEpoch.forbidsBootstrap", 1},
    {"Pong.receiving", 1},
    {"Zab.progress", 6},
    {"Zab.confirmed", 6},
    {"Zab.origins", 6},
    {"Zab.awaitedPing", 6},
    {"Progress.instance", 6},
    {"Progress.durable", 6},
    {"Progress.ping", 6},
    {"FollowerInfo.leaderPriority", 1},
    {"Pong.unreached", 1},
    {"Zab.freeMemory", 1},
    {"Zab.memories", 1},
    {"Memories.members", 1},
    {"Memories.treeBytes", 1},
    {"Memories.oversizedValueBytes", 1},
    {"MemberMemory.node", 1},
    {"MemberMemory.bytes", 1},
    {"MemberMemory.version", 1},
    {"FollowerInfo.memory", 1},
    {"Pong.memories", 1},
    {"Pong.tree", 1},
    {"OwnTree.ensembleId", 1},
    {"OwnTree.hasGrown", 1},
    {"OwnTree.currentEpoch", 1},
    {"OwnTree.lastWrite", 1},
    {"OwnTree.epochs", 1},
    {"Hello.ranAlone", 1},
    {"Hello.answersProbes", 1},
    {"Hello.probed", 1},
    {"Transaction.epochId", 7},
    {"StateEpochs.spans", 7},
    {"EpochSpan.id", 7},
    {"EpochSpan.first", 7},
    {"EpochSpan.last", 7},
    {"Change.path: the hold", 8},  // cluster/tree/hold.hpp
};

/// For the log of a node that can't take part any more.
inline std::string too_old_for(level_t ensemble, level_t known) {
  return "the ensemble is at level " + std::to_string(ensemble) + ", and this release of Troupe knows level " +
         std::to_string(known) + ": start a newer release on this node";
}

/// From which level on `what` may be written. It must stand in the table: else this does not compile.
consteval level_t level_since(std::string_view what) {
  for (auto& row : level_table)
    if (row.what == what) return row.since;
  throw "level_table has no such line";
}

}  // namespace troupe
