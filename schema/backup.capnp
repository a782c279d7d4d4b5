@0xc3a9e1f47b52d860;
# Scheduled backups (cluster/backup/README.md): what nodes tell each other, what a node and its backup process exchange, and
# the file DATA-DIR/archive.
#
# Every node that has the key `backup` sends a BackupHeartbeat to each peer, twice a second and whenever its content changes. It
# is frame kind 6 of link.capnp. A heartbeat is complete, so a lost one needs
# no repair: the receiver keeps the highest assignment and the archive state with the highest version.
#
# Evolution: fields are only added, with defaults that mean what was true before they existed.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("troupe::wire");

struct ArchiveState {
  # The fields of cluster/backup/archive_state.hpp.
  repositoryId @0 :UInt64;
  location @1 :UInt32;
  unavailable @2 :Bool;
  checkedMs @3 :Int64;
  baseName @4 :Text;
  baseMs @5 :Int64;
  restorableFrom @6 :Int64;
  archived @7 :Int64;
  archivedMs @8 :Int64;
  logEnd @9 :Int64;
  gaps @10 :UInt32;
  verifiedMs @11 :Int64;
  verifyAfterMs @12 :Int64;
  verifySkipped @13 :Bool;
  failedVerifications @14 :UInt32;
  verificationFailedMs @15 :Int64;
  damaged @16 :Bool;
  busy @17 :Bool;
  failures @18 :UInt64;
  consecutiveFailures @19 :UInt32;
  problem @20 :Text;
  cause @24 :UInt8;
  leaseToken @25 :UInt64;
  unused26 @26 :UInt64;
  unused27 @27 :Int64;
  unused28 @28 :Int64;
  otherHead @29 :Text;

  # cluster/backup/catalog.hpp
  bases @21 :List(Base);
  ranges @22 :List(Range);
  tests @23 :List(RestoreTest);

  struct Base {
    takenMs @0 :Int64;
    last @1 :Int64;
    bytes @2 :UInt64;
  }

  struct Range {
    first @0 :Int64;
    last @1 :Int64;
    firstMs @2 :Int64;
    lastMs @3 :Int64;
    followedBy @4 :Ending;
  }

  struct RestoreTest {
    atMs @0 :Int64;
    result @1 :Outcome;
  }

  enum Ending {
    none @0;
    gap @1;
    newTimeline @2;
  }

  enum Outcome {
    passed @0;
    failed @1;
    skipped @2;
  }
}

struct BackupAssignment {
  number @0 :UInt64;
  worker @1 :UInt8;
  incarnation @2 :UInt64;
}

struct ArchiveRecord {
  author @0 :BackupAssignment;  # under which the state was reported
  sequence @1 :UInt64;          # of the report
  state @2 :ArchiveState;
}

struct BackupHeartbeat {
  incarnation @0 :UInt64;
  serving @1 :Bool;
  leading @2 :Bool;
  assignment @3 :BackupAssignment;
  record @4 :ArchiveRecord;
  lagMs @5 :Int64;
  keys @6 :List(Text);  # cluster/backup/key_ids.hpp
}

struct SavedArchiveRecord {
  # DATA-DIR/archive: this message, then its CRC32C. The file is replaced atomically. A node without it learns the record from
  # its peers, or from the repository.
  record @0 :ArchiveRecord;
  waitingSinceMs @1 :Int64;  # since 1970: when the oldest transaction that is not archived was committed; 0: there is none
  timeline @2 :Text;
  place @3 :UInt32;          # checksum of the boot and the directory in which the file was written
}

# On the pipes between a node and its backup process, each message follows its size in bytes (UInt32, little-endian).

struct BackupOrder {
  committed @0 :Int64;
  unused1 @1 :Bool;
  treeBytes @2 :UInt64;
  known @3 :ArchiveState;
  digestZxid @4 :Int64;
  digest @5 :UInt64;
  unused6 @6 :Bool;
  nodeStopped @7 :Bool;
}

struct BackupReport {
  union {
    state @0 :ArchiveState;
    info @1 :Text;
    warning @2 :Text;
  }
}
