@0xe6b1d27c94f3a05d;
# The status of an ensemble (cluster/status/README.md). The fields are those of cluster/status/node_report.hpp and
# cluster/status/ensemble_status.hpp, and enumerations travel as the numbers that they have there.
#
# Every node sends a NodeReport to each peer twice a second, and at once when its role or its connections change. It is frame
# kind 7 of link.capnp. A report is complete, so a lost one needs no repair.
# Reports are shown to operators. The leader also takes from them the membership that the configuration files ask for.
#
# `troupe status` fetches an EnsembleStatus, in base64, by the four-letter word `diag` or from /status?encoded.
#
# Evolution: fields are only added, with defaults that mean "unknown". A reader takes an unknown number for the default.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("troupe::wire");

using Backup = import "backup.capnp";

struct Deployment {
  startedBy @0 :UInt8;
  name @1 :Text;
  configFile @2 :Text;
  isZooCfg @3 :Bool;
  dataDir @4 :Text;
  pid @5 :UInt32;
  issuedCertificates @6 :List(Text);
  isDrill @7 :Bool;
  container @8 :Text;
  migrationRisks @9 :List(Text);  # No longer written or read.
}

struct LearnerReport {
  id @0 :UInt8;
  sync @1 :UInt8;
  logged @2 :Int64;
  copiedPercent @3 :UInt8;
}

struct ForgetfulVoter {
  id @0 :UInt8;
  data @1 :UInt8;
}

struct DiscoveryWait {
  verdict @0 :UInt8;
  forgetful @1 :List(ForgetfulVoter);
}

struct BackupStatus {
  archive @0 :Backup.ArchiveState;
  worker @1 :UInt8;
  active @2 :Bool;
  lagMs @3 :Int64;
  late @4 :Bool;
  healthy @5 :Bool;
}

struct LinkReport {
  peer @0 :UInt8;
  connected @1 :Bool;
  silentMs @2 :Int64;
  roundTripUs @3 :Int64;
  lossPercent @4 :UInt8;
  echoUs @5 :Int64;
  problem @6 :Text;
  callsFrom @7 :Text;
  isRefused @8 :Bool;
}

struct PeerRefusal {
  peer @0 :UInt8;
  reason @1 :Text;
}

struct RestartReport {
  requests @0 :UInt64;
  hasResult @1 :Bool;
  error @2 :Text;
  refusals @3 :List(PeerRefusal);
  beganMs @4 :Int64;
}

struct ReportedMemory {
  node @0 :UInt8;
  bytes @1 :UInt64;
}

struct ExtensionReport {
  kind @0 :UInt8;
  name @1 :Text;
  state @2 :UInt8;
  build @3 :Text;
}

struct DiskUsage {
  checkpointBytes @0 :UInt64;
  logBytes @1 :UInt64;
  setAsideBytes @2 :UInt64;
  repositoryBytes @3 :UInt64;
  repository @4 :Text;
  otherBytes @5 :UInt64;
  ballastBytes @6 :UInt64;
  checkpointZxid @7 :Int64;  # 0: unknown
}

struct NodeReport {
  id @0 :UInt8;
  release @1 :Text;
  knownLevel @2 :UInt16;
  maxLevel @3 :UInt16;
  ensembleLevel @4 :UInt16;
  deployed @5 :Deployment;
  clientAddress @6 :Text;
  httpAddress @7 :Text;
  httpTls @8 :Bool;
  uptimeMs @9 :Int64;

  role @10 :UInt8;
  leader @11 :UInt8;
  epoch @12 :UInt32;
  zxid @13 :Int64;
  lastLogged @14 :Int64;
  data @15 :UInt8;
  repairing @16 :Bool;
  waiting @17 :DiscoveryWait;  # absent: it is not an elected leader that waits
  learners @18 :List(LearnerReport);
  learnersComparedTo @19 :Int64;
  membersFileDiffers @20 :Bool;
  forks @62 :List(UInt8);
  expectedAt @60 :Text;
  listedAt @61 :Text;
  fencedBy @63 :UInt8;
  standbyLagMs @64 :Int64 = -1;
  restart @75 :RestartReport;  # absent: its release has no restart check

  connections @21 :UInt64;
  sessions @22 :UInt64;
  znodes @23 :UInt64;
  watches @24 :UInt64;
  outstanding @25 :UInt64;
  dataBytes @26 :UInt64;
  throttledConnections @27 :UInt64;
  reads @28 :UInt64;
  readUs @29 :UInt64;
  writes @30 :UInt64;
  writeUs @31 :UInt64;
  fsyncs @32 :UInt64;
  fsyncUs @33 :UInt64;
  requestsPerS @34 :UInt64;
  averageLatencyUs @35 :UInt64;
  averageFsyncUs @36 :UInt64;
  diskSpeed @37 :UInt8;
  diskSpace @38 :UInt8;
  memory @39 :UInt8;
  diskFreeBytes @40 :UInt64;
  memoryUsedBytes @41 :UInt64;
  memoryLimitBytes @42 :UInt64;
  certificateExpiresS @43 :Int64;

  backups @44 :BackupStatus;  # absent: it lacks the key `backup`
  mirrorProblem @45 :UInt8;
  sentUs @46 :Int64;
  links @47 :List(LinkReport);
  checkpointStalled @48 :Bool;
  padding @49 :Data;  # exceeds an Ethernet frame, so that a path that drops full-sized packets shows as down
  memories @50 :List(ReportedMemory);
  treeBytes @51 :UInt64;
  oversizedValueBytes @52 :UInt64;
  refusedRequests @53 :UInt64;
  limitingNode @54 :UInt8;
  limitingMemoryBytes @55 :UInt64;
  limitingFreeBytes @56 :UInt64;
  listedMembers @57 :List(StatusMember);
  membersEdited @58 :Bool;
  extensions @59 :List(ExtensionReport);  # absent: unknown
  stalledConnections @65 :UInt64;
  checkpointPercent @66 :UInt8;
  diskShortage @67 :UInt8;
  diskPlace @68 :UInt8;
  diskVolumeBytes @69 :UInt64;  # the size that the manual advises for its tree; 0: unknown
  rivals @70 :List(UInt8);
  certificateWarningFromS @71 :Int64;  # 0: unknown
  warnedCertificateExpiresS @72 :Int64;
  lowDisk @73 :DiskUsage;  # absent: the disk has room, or was not measured
  diskStopsServing @74 :Bool;
  tls @76 :TlsReport;
  memoryBreakdown @77 :MemoryBreakdown;
  clientsAhead @78 :ClientsAhead;
  access @79 :AccessReport;  # absent: unknown
  peerSecret @80 :UInt8;
}

struct AccessReport {
  demands @0 :Demands;
  demandsOfFile @1 :Demands;
  withdrawal @2 :Text;
  missesWithdrawal @3 :Bool;
}

struct Demands {
  loginSchemes @0 :List(Text);
  certificate @1 :Bool;
  checksAcls @2 :Bool;
}

struct MemoryBreakdown {
  watchBytes @0 :UInt64;
  eventBytes @1 :UInt64;
  bufferBytes @2 :UInt64;
  overheadBytes @3 :UInt64;
  topWatcherAddress @4 :Text;
  topWatcherSession @5 :Int64;
  topWatcherWatches @6 :UInt64;
  topWatcherBytes @7 :UInt64;
}

struct ClientsAhead {
  count @0 :UInt64;
  address @1 :Text;  # of the last one
  seenZxid @2 :Int64;
}

struct TlsReport {
  neededCa @0 :Text;
  otherCa @1 :Text;
  otherCaExpiresS @2 :Int64;
  otherCaWasUsed @3 :Bool;
  crlFile @4 :Text;
  crlNextUpdateS @5 :Int64;
  expiringClients @6 :UInt64;
  crlProblem @7 :Text;
}

struct StatusMember {
  id @0 :UInt8;
  observer @1 :Bool;
  weight @2 :UInt32;
  votingGroup @3 :UInt32;
  address @4 :Text;
  clients @5 :Text;
  leaving @6 :Bool;
  electionPort @7 :UInt16;
}

struct NodeEntry {
  id @0 :UInt8;
  connected @1 :Bool;
  connectionProblem @2 :Text;
  changedMs @3 :Int64;
  knownLevel @4 :UInt16;
  clientAddress @5 :Text;
  report @6 :NodeReport;
  reportAgeMs @7 :Int64;
  deployed @8 :Deployment;
  cause @9 :UInt8 = 255;  # The default is part of the encoding, so it must stay.
}

struct FindingAge {
  # The reader makes the findings again, because it may add nodes to the view.
  id @0 :Text;
  node @1 :UInt8;
  sinceMs @2 :Int64;
}

struct EnsembleStatus {
  name @0 :Text;
  viewer @1 :UInt8;
  nowMs @2 :Int64;
  members @3 :List(StatusMember);
  former @4 :List(StatusMember);
  nodes @5 :List(NodeEntry);
  findings @6 :List(FindingAge);
  ensembleId @7 :UInt64;
  recorded @8 :List(StatusMember);  # only if `members` has the addresses of the viewer's file
}
