@0x8857a50a12bddf6f;
# What is written to disk. Two LMDB environments hold it:
#
#   log     zxid -> a header (persistence/ writes it: CRC32C, zxid) and a Transaction
#   state   a checkpoint of the tree: (table, key) -> StateNode, StateSession or StateAcl, each with its CRC32C
#
# A Transaction carries resulting state, not commands (ZAB is primary-backup): a node applies it without knowing which
# request made it, so an old node can apply the effect of a request type that only newer nodes know.
#
# Who belongs to the ensemble changes in two Transactions, each with one change of the op reconfig. The second sets the data of
# /zookeeper/config to the new list. The first is a check, with a BeginMembers as the Transaction's result: from it to the second one a
# quorum needs a majority of both lists, for all who have it in their logs, whether it is committed or not.
#
# From level 5 on an ensemble has an identity. The founding record states it, together with the members: it is a check of the op
# reconfig whose BeginMembers has an identity and no end. The second Transaction of every later change has the EnsembleIdentity as
# its result. From level 6 on, a binding record changes the instances and nothing else. It has the form of the founding record.
#
# Evolution: fields are only added, at the end, with defaults that mean what was true before they existed. A reader
# meets unknown fields by ignoring them; an unknown member of Change's union stops the node, which says that it is too
# old for this log. What is added gets a line in levels.hpp, which says from which level of the ensemble it may be
# written.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("troupe::wire");

struct Transaction {
  session @0 :Int64;       # on whose behalf; 0 = the ensemble's own
  timeMs @1 :Int64;        # the leader's clock when it prepared this
  originNode @2 :UInt8;    # the node whose client waits for the reply; 0 = nobody
  requestId @3 :UInt64;    # that node's own number for the request
  changes @4 :List(Change);
  result @5 :Data;         # of a request type of one's own: the reply to its caller
  epochId @6 :UInt32;      # epoch_chain.hpp; it fills padding, so it makes no transaction longer
  previousZxid @7 :Int64;  # only in the first transaction of an epoch, whose zxid does not show what it follows; 0 = unknown
  call @8 :Int32;          # ClientRequest.call (client.capnp), if a client of the actor port asked for this; else 0
  callOp @9 :Int32;        # with `call`: the opcode of that request, which decides the form of its result
}

struct Change {
  op @0 :Int32;            # the opcode of the (sub-)request that caused it, which decides the form of its result;
                           # 0: it has no result, as the descendants in a RemoveRecursive
  path @1 :Text;
  union {
    check @2 :Void;        # a check of a multi: changes nothing, but has a result
    create @3 :Create;
    delete @4 :Void;
    setData @5 :SetData;
    setAcl @6 :SetAcl;
    openSession @7 :OpenSession;
    closeSession @8 :Int64;  # session id; the deletes of its ephemerals stand before it in the same transaction
    raiseLevel @10 :UInt16;  # the ensemble's level from here on, higher than before: the point of no return
  }
  aclBefore @9 :Data;      # delete, setData: the znode's ACL before it, as in Create: who may be told (subscriptions)
  leavesOrphans @11 :Bool; # closeSession: it has too many ephemerals for one transaction, and later ones delete them
}

struct BeginMembers {
  former @0 :Text;         # the list before, as in /zookeeper/config
  end @1 :Data;            # the second Transaction, which follows once this one is committed
  identity @2 :EnsembleIdentity;  # only in the founding record and in binding records, in which `former` is the list from then on
}

struct EnsembleIdentity {
  id @0 :UInt64;           # random, never 0
  since @1 :Int64;         # zxid of the founding record; 0 in that record itself
  createdMs @2 :Int64;     # the founder's clock
  automatic @3 :Bool;      # founded by nodes without data that the operator had not marked as new
  ancestors @4 :List(Ancestor);  # the histories whose data the ensemble was founded on, the parent first
  bound @5 :List(NodeInstance);  # cluster/members/instances.hpp
  retired @6 :List(UInt64);
  wantedVoters @7 :UInt8;  # cluster/members/membership.hpp
}

struct NodeInstance {
  node @0 :UInt8;
  instance @1 :UInt64;
}

struct Ancestor {
  id @0 :UInt64;
  branchZxid @1 :Int64;    # its last transaction that its child has inherited
}

struct Create {
  data @0 :Data;
  acl @1 :Data;            # jute vector<ACL>; empty = world:anyone with all permissions
  ephemeralOwner @2 :Int64;
  parentCreates @3 :Int32; # creates ever under the parent, this one included
}

struct SetData {
  data @0 :Data;
  version @1 :Int32;       # the resulting one
}

struct SetAcl {
  acl @0 :Data;            # as in Create
  version @1 :Int32;       # the resulting aversion
}

struct OpenSession {
  session @0 :Int64;
  timeoutMs @1 :Int32;
  secret @2 :Data;         # the password, 16 bytes (cluster/session/password.hpp); null: the session has ZooKeeper's
}

# ---- checkpoint

struct StateNode {
  # Key: the node's serial, which is greater than its parent's. The root has serial 1 and no parent.
  # From level 4 on the same fields are written in fewer bytes (cluster/tree/compact_row.hpp); a checkpoint may have rows of both forms.
  parent @0 :UInt64;
  name @1 :Text;
  data @2 :Data;
  acl @3 :UInt32;          # key of a StateAcl; 0 = world:anyone with all permissions
  czxid @4 :Int64;
  mzxid @5 :Int64;
  pzxid @6 :Int64;
  ctimeMs @7 :Int64;
  mtimeMs @8 :Int64;
  version @9 :Int32;
  creates @10 :Int32;      # creates ever under this node: the next sequence number
  aversion @11 :Int32;
  ephemeralOwner @12 :Int64;
}

struct StateSession {
  # Key: the session id.
  timeoutMs @0 :Int32;
  ended @1 :Bool;          # and still has orphans; the row goes with the last of them
  secret @2 :Data;         # as in OpenSession
  secretIsWaived @3 :Bool; # a hold of `troupe migrate back` has begun since, so ZooKeeper's password fits too
}

struct StateMeta {
  # Key: 1 in table meta.
  nextSerial @0 :UInt64;   # of the next znode: a serial is never used twice, also not after its znode is gone
}

struct StateAcl {
  # Key: a number above 0.
  acl @0 :Data;            # jute vector<ACL>
}

struct StateLevel {
  # Key: 2, in the table of StateMeta. Missing: 1.
  level @0 :UInt16;        # the ensemble's
}

struct StateEpochs {
  # Key: 3, in the table of StateMeta. The row changes only when an epoch begins: the newest span is stored with its first
  # transaction alone, and ends where the checkpoint does.
  spans @0 :List(EpochSpan);
}

struct EpochSpan {
  # epoch_chain.hpp
  id @0 :UInt32;
  first @1 :Int64;
  last @2 :Int64;
}

# ---- a piece of a checkpoint on its way to a learner (SNAP)

struct StateChunk {
  entries @0 :List(StateEntry);
}

struct StateEntry {
  table @0 :UInt8;         # 0 meta, 1 nodes, 2 sessions, 3 acls
  key @1 :UInt64;
  value @2 :Data;          # as stored, with its checksum
}
