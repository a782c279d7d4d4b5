@0xd5715dff021541b4;
# The link between two nodes: one TCP connection for each pair, which the node with the larger id dials. The other one dials, too, when
# it finds no leader and nobody calls: perhaps they don't know that it is there, or where. A node that is not a member of
# the ensemble may link as well, and learns like an observer: so it is in step when it becomes one.
#
# Frame, both ways: 8 bytes (UInt32 length of what follows, UInt16 kind, UInt16 zero; little-endian), then one Cap'n
# Proto message in its flat form. Kinds: 1 Hello, 2 Heartbeat (no body), 3 election.capnp, 4 zab.capnp, 5 Proof,
# 6 backup.capnp, 7 status.capnp, and 8 the zxid of the seal that has ended ZooKeeper's history (8 bytes, big-endian).
# The first frame each way is Hello: the dialer speaks first, and the acceptor answers after it has checked it. Whatever
# does not fit (length over the limit, unknown kind, another ensemble, another id than expected) closes the connection.
# A node that is still starting answers any first frame with Heartbeat, and closes the connection.
# A new link of a pair replaces the older one, unless it comes from another data directory that is not the member's.
# A link that is silent for its timeout is closed; both ends send Heartbeat
# when they have nothing else to say.
#
# Nodes that have a secret in common prove it, and never say it: each draws a challenge, and answers the other's by a MAC (secret.hpp).
# The acceptor's is in its Hello; the dialer's is in Proof, the frame behind its Hello, which it sends if the acceptor has a challenge.
# Who has none, by its configuration or its release, leaves both out: whether it is let in says the configuration of the other end.
#
# A restart check sends its Hello as a frame of kind 10. The acceptor answers with its Hello, or with a frame of kind 10 that holds the
# `denial` of orders.capnp. It then closes the connection, and keeps the link that it has.
#
# Evolution: `version` is the highest level (levels.hpp) that the speaker's release knows, and `oldest` the level of the
# ensemble as it stands there: who knows less, or less than `base_level`, is refused.
# What both may say to each other follows from the ensemble's level.
# An acceptor that refuses the dialer for it answers all the same, so that the other end can say why, too.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("troupe::wire");

struct Hello {
  version @0 :UInt16 = 1;
  oldest @1 :UInt16 = 1;
  ensemble @2 :Text;       # name from the configuration: nodes of another ensemble are refused
  from @3 :UInt8;
  to @4 :UInt8;
  boot @5 :UInt64;         # drawn anew at each start of the speaker
  highest @6 :UInt16;      # level above which the speaker's operator holds the ensemble back; 0: none
  challenge @7 :Data;      # empty: the speaker has no secret
  proof @8 :Data;          # of the acceptor, to the dialer's challenge
  clients @9 :Text;        # where the speaker serves clients, "host:port"; empty: it does not say
  ensembleId @10 :UInt64;  # records.capnp EnsembleIdentity: two nodes with different ids do not link; 0: the speaker is not bound to one
  instance @11 :UInt64;    # of the speaker's data directory (cluster/members/instances.hpp); 0: it does not say
  retired @12 :UInt64;     # unused
  history @13 :Text;       # id and ancestors of the speaker's data (cluster/members/history_identity.hpp)
  moreProofs @14 :List(Data);  # like `proof`, by the acceptor's other secrets. The dialer answers with a secret that both have
  membersVersion @15 :Int64;  # of the speaker's membership
  expectedAt @16 :Text;    # of an acceptor that refuses a new data directory: the member's address, which it dials instead
  ranAlone @17 :Bool;      # the speaker's ensemble is a single node, and its file lists the peer: another ensemble id is no refusal
  answersProbes @18 :Bool; # always true, because release 0.11.0 refuses a peer that lacks it
  probed @19 :UInt64;      # of a dialer that is connected to this instance already: that instance only answers, and keeps the connection
  release @20 :Text;       # of the speaker, such as "0.11.0"; a peer that names none is too old
}

struct Proof {
  proof @0 :Data;          # of the dialer, to the acceptor's challenge
}
