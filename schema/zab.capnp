@0xb2f50e21bf26d390;
# ZAB between a learner (follower or observer) and its leader: discovery, synchronisation, broadcast; and what a learner
# forwards to its leader on behalf of its clients. Names are those of ZooKeeper's ZAB 1.0.
#
#   learner                              leader
#   FollowerInfo(acceptedEpoch, last) ->
#                                     <- LeaderInfo(newEpoch)      once a quorum has spoken; persisted first
#   AckEpoch(currentEpoch, last)      ->                           after newEpoch is persisted as accepted epoch
#                                     <- Trunc(to)                 0 or more times, each answered by Truncated(last)
#                                     <- SnapChunk...              if the leader's log no longer reaches back; each
#                                                                  answered by SnapAck(index)
#                                     <- Proposals...              the rest (DIFF)
#                                     <- NewLeader(epoch)
#   AckNewLeader                      ->                           history, then currentEpoch, are on disk
#                                     <- UpToDate(commit)          once a quorum has acked
#   from here: Proposals with the commit decision in one direction, cumulative Acks in the other; one frame carries
#   all that waits.
#
# Every message carries the epoch it belongs to (0 in FollowerInfo); those of another are ignored. Lifetime: a
# conversation ends with its link; the learner starts again with FollowerInfo. Only a checkpoint transfer resumes.
# Evolution: see link.capnp; new messages are new union members, refused by peers of an older version.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("troupe::wire");

struct Zab {
  epoch @0 :UInt32;
  union {
    followerInfo @1 :FollowerInfo;
    leaderInfo @2 :Void;
    ackEpoch @3 :AckEpoch;
    trunc @4 :Int64;           # drop everything after this zxid
    truncated @5 :Int64;       # last zxid that is left
    snapChunk @6 :SnapChunk;
    snapAck @7 :UInt32;
    proposals @8 :Proposals;
    newLeader @9 :Int64;       # last zxid of the history that the learner now must have
    ackNewLeader @10 :Void;
    upToDate @11 :Int64;       # committed up to
    ack @12 :Int64;            # everything up to this zxid is on the learner's disk
    commit @13 :Int64;         # committed up to
    ping @14 :UInt64;          # serial of the round
    pong @15 :Pong;
    requests @16 :List(Request);
    replies @17 :List(Reply);
    # From level 2 on. The first two between any two nodes, in epoch 0:
    recordsWanted @18 :List(Int64);   # these of the speaker's own log can't be read
    recordsFound @19 :RecordsFound;   # the answer
    # To those who tell sums of their trees:
    differs @20 :Int64;               # leader: at this zxid the learner's tree is not that of a majority
    # From level 3 on:
    successor @21 :Successor;         # leader: it ends its leadership, and all shall vote for this one
    # From level 5 on, between any two nodes, in epoch 0:
    introduction @24 :Introduction;   # the first message on a link, and again when a members record commits or a role ends
    # From level 6 on (cluster/zab/early_commit.cpp):
    progress @25 :Progress;           # the leader or a voter, to a learner that counts a quorum by itself
    confirmed @26 :UInt64;            # leader: a quorum has confirmed its leadership for this round of pings
  }
  noVote @22 :Bool;            # with leaderInfo: the learner is part of no quorum, whatever it has heard of the members
  reached @23 :List(Reach);    # with ping, now and then: of each voter that is in step
  origins @27 :Data;           # with proposals or ping: ids of the learners to which voters send Progress
  awaitedPing @28 :UInt64;     # with replies: they are valid once a quorum has confirmed this round; 0: at once
  freeMemory @29 :UInt64;      # with ping: of the voter that has least, in bytes; 0: unknown
  memories @30 :Memories;      # with ping, now and then
  epochs @31 :Text;            # with leaderInfo: those of the leader's log, in the form of Introduction.epochs
}

struct Progress {
  instance @0 :UInt64;         # of the sender's data directory
  durable @1 :Int64;           # everything up to this zxid is on the sender's disk
  ping @2 :UInt64;             # the sender was still in this epoch after this round of pings began
}

struct Introduction {
  members @0 :Record;          # the speaker's last committed members record, which has the ensemble's identity
  serving @1 :Bool;            # the speaker follows an established leader, or is one
  epochs @2 :Text;             # of its committed history (cluster/members/history_relation.hpp); empty below level 7
  moving @3 :Bool;             # the speaker is a clone or has moved, so the addresses in `members` are not to be used
}

struct Reach {
  # A voter whose log ends before this later on runs on older data: it has forgotten what it acknowledged.
  node @0 :UInt8;
  zxid @1 :Int64;              # committed, and on its disk
}

struct Memories {
  members @0 :List(MemberMemory);
  treeBytes @1 :UInt64;        # what each of them must hold
  oversizedValueBytes @2 :UInt64;
}

struct MemberMemory {
  node @0 :UInt8;
  bytes @1 :UInt64;            # its key `memory`, as it last reported it
  version @2 :UInt64;          # the larger one counts
}

struct RecordsFound {
  records @0 :List(Record);    # as many as fit; the others may be asked for again
  missing @1 :List(Int64);     # of those that were looked for: damaged here, too, or not there
  serving @2 :Bool;            # the speaker follows an established leader, or is one
  whole @3 :Bool;              # it has all that it acknowledged
}

struct Successor {
  node @0 :UInt8;
  lastZxid @1 :Int64;          # the whole history, which that one has
}

struct FollowerInfo {
  acceptedEpoch @0 :UInt32;
  lastZxid @1 :Int64;
  observer @2 :Bool;
  instance @3 :UInt64;         # of the speaker's data directory; 0: it does not say
  leaderPriority @4 :UInt8;    # the key leader-priority
  memory @5 :UInt64;           # the key memory; 0: it does not say
}

struct AckEpoch {
  currentEpoch @0 :UInt32;
  lastZxid @1 :Int64;
  repeated @2 :Bool;           # this epoch had been accepted before, perhaps from another leader: does not count
  lost @3 :Bool;               # what the speaker had acknowledged was damaged, but this promise is to the one who asked. With
                               # it goes `repeated`, so that leaders who don't know this field count it for nothing
  isNew @4 :Bool;              # the speaker has never belonged to an ensemble, and knows it: nothing is forgotten
  copied @5 :Bool;             # the speaker's files are a copy, perhaps an older one
  lacksAnnouncedMembers @6 :Bool;  # the speaker was introduced to a members record that its log lacks
  votersDigest @7 :UInt32;     # of the voters, weights and groups that the speaker goes by; 0: it does not say
  resumeZxid @8 :Int64;        # the speaker has a part of this leader's checkpoint at this zxid; 0: it has none
  resumeIndex @9 :UInt32;      # the first chunk that it lacks
  forbidsBootstrap @10 :Bool;  # the speaker's auto-bootstrap is off
}

struct SnapChunk {
  zxid @0 :Int64;              # what the checkpoint stands for
  index @1 :UInt32;            # from 0
  last @2 :Bool;
  chunk @3 :Data;              # records.capnp StateChunk
  members @4 :Record;          # the last record that was committed and says who belongs to the ensemble
}

struct Proposals {
  records @0 :List(Record);    # in zxid order, without a hole
  commit @1 :Int64;
}

struct Record {
  zxid @0 :Int64;
  payload @1 :Data;            # records.capnp Transaction
}

struct Pong {
  serial @0 :UInt64;
  touched @1 :List(Int64);     # sessions heard of since the last pong
  digestZxid @2 :Int64;        # the last zxid at which the speaker has summed up its tree; 0: none
  digest @3 :UInt64;
  digestForm @4 :UInt8;        # how it was made: those of different forms are not compared
  health @5 :Health;           # earlier releases do not send it
  receiving @6 :Bool;          # a long message of the leader is arriving
  unreached @7 :Data;          # ids of the voters to which the speaker has no connection
  memories @8 :List(MemberMemory);  # after a ping whose list differs from the speaker's
  tree @9 :OwnTree;            # in epoch 0, from a node that has run alone; `digestZxid` is the end of its log
}

struct OwnTree {
  # cluster/zab/own_trees.hpp
  ensembleId @0 :UInt64;
  hasGrown @1 :Bool;
  currentEpoch @2 :UInt32;
  lastWrite @3 :Int64;
  epochs @4 :Text;
}

struct Health {
  # cluster/health/node_health.hpp. The three states are 0 (ok), 1 (warning) or 2 (critical).
  diskSpeed @0 :UInt8;
  diskSpace @1 :UInt8;
  memory @2 :UInt8;
  diskFreeBytes @3 :UInt64;
  memoryUsedBytes @4 :UInt64;
  memoryLimitBytes @5 :UInt64;
  treeLimitBytes @6 :UInt64;
}

struct Request {
  id @0 :UInt64;               # the origin's own number
  session @1 :Int64;
  xid @2 :Int32;
  op @3 :Int32;
  body @4 :Data;               # the jute body of the client's request
  credentials @5 :List(Credential);
  pipeline @6 :UInt64;         # cluster/commit/requests.hpp
  isNumbered @7 :Bool;         # it comes from the actor port, so its transaction is to carry `xid` as Transaction.call
}

struct Credential {
  scheme @0 :Text;
  name @1 :Text;
}

struct Reply {
  # The outcome of a request that left no transaction. It may be told to the client only when everything up to `after`
  # is applied there, because it may depend on what was pending.
  id @0 :UInt64;
  error @1 :Int32;
  after @2 :Int64;
  body @3 :Data;
}
