@0x9168e7abe103003e;
# What operators' commands exchange with a node. None of it is stored, so it has no feature level. An earlier release closes the connection.
#
# `troupe recover` and `troupe restore` send a CommandFrame to the peer port. cluster/orders/order.hpp explains the fields.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("troupe::wire");

# Each side first sends a frame with a bare challenge. The second frames are these, around an Order and a NodeState.
struct CommandFrame {
  body @0 :Data;
  proofs @1 :List(Data);  # by each peer secret, of both challenges and the body
  denial @2 :Text;        # why the node does not trust the command
}

struct DataPosition {
  mark @0 :Text;
  history @1 :Text;
  epochs @2 :Text;
  epoch @3 :UInt32;
  last @4 :Int64;
  setAside @5 :Text;
}

struct Order {
  verb @0 :UInt8;
  ticket @1 :UInt64;
  source @2 :UInt8;
  expected @3 :DataPosition;
  evenIfServing @4 :Bool;
  target @5 :DataPosition;
  members @6 :Text;
  wantedVoters @7 :UInt8;
  firstEpoch @8 :UInt32;
  to @9 :UInt8;
}

struct NodeState {
  id @0 :UInt8;
  ensemble @1 :Text;
  restarting @2 :Bool;
  serving @3 :Bool;
  hasWritten @4 :Bool;
  intact @5 :Bool;
  corrupt @6 :Bool;
  members @7 :Text;
  wantedVoters @8 :UInt8;
  connected @9 :Data;
  acceptedEpoch @10 :UInt32;
  data @11 :DataPosition;
  earlier @12 :DataPosition;
  claimedBy @13 :UInt64;
  claimedFor @14 :UInt8;
  doneTicket @15 :UInt64;
  refusal @16 :Text;
  fencedBy @17 :UInt8;
  rehearsalStage @18 :UInt8;
  rehearsalProblem @19 :Text;
  roomBytes @20 :UInt64;
  waitsForSpace @21 :Bool;
  treeBytes @22 :UInt64;
  memoryBytes @23 :UInt64;
}

# The reply to `troupe raise-feature-level`, which is the request `raise_level` of a session at a client port (zookeeper.hpp).
struct FeatureLevelAnswer {
  before @0 :UInt16;
  now @1 :UInt16;
  obstacle @2 :Text;  # why the level cannot rise further; empty: no member knows a higher one
}
