#include "cluster/status/codec.hpp"

#include <algorithm>
#include <stdexcept>

#include "cluster/backup/archive_codec.hpp"
#include "schema/flat_message.hpp"
#include "schema/status.capnp.h"

namespace troupe::status {

namespace {

constexpr std::size_t max_text_bytes = 4096;
constexpr unsigned max_list_size = 255;
constexpr unsigned ethernet_mtu_bytes = 1500;
constexpr unsigned max_findings = 4096;
constexpr unsigned max_extensions = 1024;

std::string read_text(capnp::Text::Reader text) { return std::string(wire::view(text).substr(0, max_text_bytes)); }

std::string address_text(const endpoint& address) { return address.port == 0 ? std::string() : address.text(); }

endpoint read_address(capnp::Text::Reader text) { return parse_endpoint(read_text(text)).value_or(endpoint{}); }

/// Zxids and times are subtracted from each other, which must not overflow.
std::int64_t read_amount(std::int64_t value) { return std::max<std::int64_t>(value, 0); }

/// For times that are also added to others.
std::int64_t read_time(std::int64_t value) { return std::clamp<std::int64_t>(value, 0, std::int64_t{1} << 60); }

template <class Enum>
std::uint8_t number_of(Enum value) {
  return static_cast<std::uint8_t>(value);
}

template <class Enum>
Enum read_enum(std::uint8_t number, Enum last) {
  return number <= number_of(last) ? static_cast<Enum>(number) : Enum{};
}

template <class List>
List limited(List list, unsigned limit = max_list_size) {
  if (list.size() > limit) throw std::runtime_error("a list has " + std::to_string(list.size()) + " entries");
  return list;
}

template <class T>
unsigned size_of(const std::vector<T>& list) {
  return static_cast<unsigned>(list.size());
}

void write(capnp::List<wire::StatusMember>::Builder to, const std::vector<zab::member>& from) {
  for (unsigned i = 0; i < to.size(); ++i) {
    to[i].setId(from[i].id);
    to[i].setObserver(from[i].observer);
    to[i].setWeight(from[i].weight);
    to[i].setVotingGroup(from[i].group);
    to[i].setAddress(address_text(from[i].address).c_str());
    to[i].setClients(address_text(from[i].clients).c_str());
    to[i].setLeaving(from[i].leaving);
    to[i].setElectionPort(from[i].election_port);
  }
}

std::vector<zab::member> read(capnp::List<wire::StatusMember>::Reader from) {
  std::vector<zab::member> to;
  to.reserve(limited(from).size());
  for (const auto one : from) {
    to.push_back({one.getId(), one.getObserver(), one.getWeight(), one.getVotingGroup(), read_address(one.getAddress()),
                  read_address(one.getClients()), one.getLeaving(), one.getElectionPort()});
  }
  return to;
}

void write(wire::Deployment::Builder to, const deployment& from) {
  to.setStartedBy(number_of(from.started_by));
  to.setName(from.name.c_str());
  to.setConfigFile(from.config_file.c_str());
  to.setIsZooCfg(from.is_zoo_cfg);
  to.setIsDrill(from.is_drill);
  to.setDataDir(from.data_dir.c_str());
  to.setPid(from.pid);
  to.setContainer(from.container.c_str());
  auto files = to.initIssuedCertificates(size_of(from.issued_certificates));
  for (unsigned i = 0; i < files.size(); ++i) files.set(i, from.issued_certificates[i].c_str());
}

deployment read(wire::Deployment::Reader from) {
  deployment to;
  to.started_by = read_enum(from.getStartedBy(), deployment::kind::kubernetes);
  to.name = read_text(from.getName());
  to.config_file = read_text(from.getConfigFile());
  to.is_zoo_cfg = from.getIsZooCfg();
  to.is_drill = from.getIsDrill();
  to.data_dir = read_text(from.getDataDir());
  to.pid = from.getPid();
  to.container = read_text(from.getContainer());
  for (const auto file : limited(from.getIssuedCertificates())) to.issued_certificates.push_back(read_text(file));
  return to;
}

void write(wire::DiscoveryWait::Builder to, const discovery_wait& from) {
  to.setVerdict(number_of(from.verdict));
  auto voters = to.initForgetful(size_of(from.forgetful));
  for (unsigned i = 0; i < voters.size(); ++i) {
    voters[i].setId(from.forgetful[i].id);
    voters[i].setData(number_of(from.forgetful[i].data));
  }
}

discovery_wait read(wire::DiscoveryWait::Reader from) {
  discovery_wait to;
  to.verdict = read_enum(from.getVerdict(), zab::discovery_verdict::bootstrap_not_allowed);
  for (const auto voter : limited(from.getForgetful()))
    to.forgetful.push_back({voter.getId(), read_enum(voter.getData(), zab::voter_data::lost)});
  return to;
}

void write(wire::BackupStatus::Builder to, const backup::status& from) {
  backup::write_archive_state(to.initArchive(), from.archive);
  to.setWorker(from.worker);
  to.setActive(from.active);
  to.setLagMs(from.lag_ms);
  to.setLate(from.late);
  to.setHealthy(from.healthy);
}

backup::status read(wire::BackupStatus::Reader from) {
  backup::status to;
  to.archive = backup::read_archive_state(from.getArchive());
  to.worker = from.getWorker();
  to.active = from.getActive();
  to.lag_ms = read_amount(from.getLagMs());
  to.late = from.getLate();
  to.healthy = from.getHealthy();
  return to;
}

void write(wire::LinkReport::Builder to, const link_report& from) {
  to.setPeer(from.peer);
  to.setConnected(from.connected);
  to.setSilentMs(from.silent_ms);
  to.setRoundTripUs(from.round_trip_us);
  to.setLossPercent(from.loss_percent);
  to.setEchoUs(from.echo_us);
  to.setProblem(from.problem.c_str());
  to.setCallsFrom(from.calls_from.c_str());
  to.setIsRefused(from.is_refused);
}

link_report read(wire::LinkReport::Reader from) {
  return {from.getPeer(),
          from.getConnected(),
          read_time(from.getSilentMs()),
          read_time(from.getRoundTripUs()),
          from.getLossPercent(),
          read_time(from.getEchoUs()),
          read_text(from.getProblem()),
          read_text(from.getCallsFrom()),
          from.getIsRefused()};
}

void write(wire::Demands::Builder to, const doors::demands& from) {
  auto schemes = to.initLoginSchemes(size_of(from.login_schemes));
  for (unsigned i = 0; i < schemes.size(); ++i) schemes.set(i, from.login_schemes[i].c_str());
  to.setCertificate(from.certificate);
  to.setChecksAcls(from.checks_acls);
}

doors::demands read(wire::Demands::Reader from) {
  doors::demands to{.certificate = from.getCertificate(), .checks_acls = from.getChecksAcls()};
  for (const auto scheme : limited(from.getLoginSchemes())) to.login_schemes.push_back(read_text(scheme));
  return to;
}

void write(wire::AccessReport::Builder to, const access_report& from) {
  write(to.initDemands(), from.demands);
  write(to.initDemandsOfFile(), from.demands_of_file);
  to.setWithdrawal(from.withdrawal.entry.c_str());
  to.setMissesWithdrawal(from.withdrawal.is_missed);
}

access_report read(wire::AccessReport::Reader from) {
  return {read(from.getDemands()),
          read(from.getDemandsOfFile()),
          {read_text(from.getWithdrawal()), from.getMissesWithdrawal()}};
}

void write(wire::RestartReport::Builder to, const restart_report& from) {
  to.setRequests(from.requests);
  if (!from.last) return;
  to.setHasResult(true);
  to.setError(from.last->error.substr(0, max_text_bytes).c_str());
  to.setBeganMs(from.last->began_ms);
  auto refusals = to.initRefusals(size_of(from.last->refusals));
  for (unsigned i = 0; i < refusals.size(); ++i) {
    refusals[i].setPeer(from.last->refusals[i].peer);
    refusals[i].setReason(from.last->refusals[i].reason.c_str());
  }
}

restart_report read(wire::RestartReport::Reader from) {
  restart_report to{from.getRequests()};
  if (!from.getHasResult()) return to;
  to.last = restart_result{.error = read_text(from.getError()), .began_ms = read_time(from.getBeganMs())};
  for (const auto one : limited(from.getRefusals()))
    to.last->refusals.push_back({one.getPeer(), read_text(one.getReason())});
  return to;
}

void write(wire::DiskUsage::Builder to, const disk_usage& from) {
  to.setCheckpointBytes(from.checkpoint_bytes);
  to.setLogBytes(from.log_bytes);
  to.setSetAsideBytes(from.set_aside_bytes);
  to.setRepositoryBytes(from.repository_bytes);
  to.setRepository(from.repository.c_str());
  to.setOtherBytes(from.other_bytes);
  to.setBallastBytes(from.ballast_bytes);
  to.setCheckpointZxid(from.checkpoint_zxid);
}

disk_usage read(wire::DiskUsage::Reader from) {
  return {from.getCheckpointBytes(),       from.getLogBytes(),   from.getSetAsideBytes(), from.getRepositoryBytes(),
          read_text(from.getRepository()), from.getOtherBytes(), from.getBallastBytes(),  from.getCheckpointZxid()};
}

void write_extensions(wire::NodeReport::Builder to, const std::vector<extension_report>& from) {
  auto list = to.initExtensions(std::min(size_of(from), max_extensions));
  for (unsigned i = 0; i < list.size(); ++i) {
    list[i].setKind(number_of(from[i].kind));
    list[i].setName(from[i].name.c_str());
    list[i].setState(number_of(from[i].state));
    list[i].setBuild(from[i].build.c_str());
  }
}

std::vector<extension_report> read(capnp::List<wire::ExtensionReport>::Reader from) {
  std::vector<extension_report> to;
  to.reserve(limited(from, max_extensions).size());
  for (const auto one : from) {
    to.push_back({read_enum(one.getKind(), extension_kind::plugin), read_text(one.getName()),
                  read_enum(one.getState(), extension_state::failing), read_text(one.getBuild())});
  }
  return to;
}

void write_replication(wire::NodeReport::Builder to, const node_report& from) {
  to.setRole(number_of(from.role));
  to.setLeader(from.leader);
  to.setEpoch(from.epoch);
  to.setZxid(from.zxid);
  to.setLastLogged(from.last_logged);
  to.setData(number_of(from.data));
  to.setRepairing(from.repairing);
  if (from.waiting) write(to.initWaiting(), *from.waiting);
  auto learners = to.initLearners(size_of(from.learners));
  for (unsigned i = 0; i < learners.size(); ++i) {
    learners[i].setId(from.learners[i].id);
    learners[i].setSync(number_of(from.learners[i].sync));
    learners[i].setLogged(from.learners[i].logged);
    learners[i].setCopiedPercent(from.learners[i].copied_percent);
  }
  to.setLearnersComparedTo(from.learners_compared_to);
  to.setMembersFileDiffers(from.members_file_differs);
  write(to.initListedMembers(size_of(from.listed_members)), from.listed_members);
  to.setMembersEdited(from.members_edited);
}

void read_replication(wire::NodeReport::Reader from, node_report& to) {
  to.role = read_enum(from.getRole(), node_role::mirror);
  to.leader = from.getLeader();
  to.epoch = from.getEpoch();
  to.zxid = read_amount(from.getZxid());
  to.last_logged = read_amount(from.getLastLogged());
  to.data = read_enum(from.getData(), zab::voter_data::lost);
  to.repairing = from.getRepairing();
  if (from.hasWaiting()) to.waiting = read(from.getWaiting());
  for (const auto one : limited(from.getLearners()))
    to.learners.push_back({one.getId(), read_enum(one.getSync(), sync_state::lagging), read_amount(one.getLogged()),
                           one.getCopiedPercent()});
  to.learners_compared_to = read_amount(from.getLearnersComparedTo());
  to.members_file_differs = from.getMembersFileDiffers();
  to.listed_members = read(from.getListedMembers());
  to.members_edited = from.getMembersEdited();
}

void write(wire::MemoryBreakdown::Builder to, const memory_breakdown& from) {
  to.setWatchBytes(from.watch_bytes);
  to.setEventBytes(from.event_bytes);
  to.setBufferBytes(from.buffer_bytes);
  to.setOverheadBytes(from.overhead_bytes);
  to.setTopWatcherAddress(from.top_watcher.address.c_str());
  to.setTopWatcherSession(from.top_watcher.session);
  to.setTopWatcherWatches(from.top_watcher.watches);
  to.setTopWatcherBytes(from.top_watcher.bytes);
}

memory_breakdown read(wire::MemoryBreakdown::Reader from) {
  return {from.getWatchBytes(),
          from.getEventBytes(),
          from.getBufferBytes(),
          from.getOverheadBytes(),
          {read_text(from.getTopWatcherAddress()), from.getTopWatcherSession(), from.getTopWatcherWatches(),
           from.getTopWatcherBytes()}};
}

void write(wire::ClientsAhead::Builder to, const clients_ahead& from) {
  to.setCount(from.count);
  to.setAddress(from.last.address.c_str());
  to.setSeenZxid(from.last.seen_zxid);
}

clients_ahead read(wire::ClientsAhead::Reader from) {
  return {from.getCount(), {.address = read_text(from.getAddress()), .seen_zxid = read_amount(from.getSeenZxid())}};
}

void write_load(wire::NodeReport::Builder to, const node_report& from) {
  to.setConnections(from.connections);
  to.setSessions(from.sessions);
  to.setZnodes(from.znodes);
  to.setWatches(from.watches);
  to.setOutstanding(from.outstanding);
  to.setDataBytes(from.data_bytes);
  to.setThrottledConnections(from.throttled_connections);
  to.setReads(from.totals.reads);
  to.setReadUs(from.totals.read_us);
  to.setWrites(from.totals.writes);
  to.setWriteUs(from.totals.write_us);
  to.setFsyncs(from.totals.fsyncs);
  to.setFsyncUs(from.totals.fsync_us);
  to.setRequestsPerS(from.rates.requests_per_s);
  to.setAverageLatencyUs(from.rates.latency_us);
  to.setAverageFsyncUs(from.rates.fsync_us);
  to.setDiskSpeed(number_of(from.health.disk_speed));
  to.setDiskSpace(number_of(from.health.disk_space));
  to.setMemory(number_of(from.health.memory));
  to.setDiskFreeBytes(from.health.disk_free_bytes);
  to.setDiskShortage(number_of(from.health.shortage.cause));
  to.setDiskPlace(number_of(from.health.shortage.place));
  to.setDiskVolumeBytes(from.health.shortage.volume_bytes);
  to.setDiskStopsServing(from.health.shortage.stops_serving);
  to.setMemoryUsedBytes(from.health.memory_used_bytes);
  to.setMemoryLimitBytes(from.health.memory_limit_bytes);
  to.setTreeBytes(from.health.tree.bytes);
  to.setOversizedValueBytes(from.health.tree.oversized_value_bytes);
  write(to.initMemoryBreakdown(), from.memory);
  write(to.initClientsAhead(), from.ahead);
  to.setStalledConnections(from.stalled_connections);
  to.setRefusedRequests(from.refused.count);
  to.setLimitingNode(from.refused.limiting_node);
  to.setLimitingMemoryBytes(from.refused.memory_bytes);
  to.setLimitingFreeBytes(from.refused.free_bytes);
  auto memories = to.initMemories(size_of(from.memories.list));
  for (unsigned i = 0; i < memories.size(); ++i) {
    memories[i].setNode(from.memories.list[i].node);
    memories[i].setBytes(from.memories.list[i].bytes);
  }
}

void read_load(wire::NodeReport::Reader from, node_report& to) {
  to.connections = from.getConnections();
  to.sessions = from.getSessions();
  to.znodes = from.getZnodes();
  to.watches = from.getWatches();
  to.outstanding = from.getOutstanding();
  to.data_bytes = from.getDataBytes();
  to.throttled_connections = from.getThrottledConnections();
  to.totals = {from.getReads(),   from.getReadUs(), from.getWrites(),
               from.getWriteUs(), from.getFsyncs(), from.getFsyncUs()};
  to.rates = {from.getRequestsPerS(), from.getAverageLatencyUs(), from.getAverageFsyncUs()};
  to.health.disk_speed = read_enum(from.getDiskSpeed(), health::state::critical);
  to.health.disk_space = read_enum(from.getDiskSpace(), health::state::critical);
  to.health.memory = read_enum(from.getMemory(), health::state::critical);
  to.health.disk_free_bytes = from.getDiskFreeBytes();
  to.health.shortage = {read_enum(from.getDiskShortage(), health::disk_shortage::kind::inodes),
                        read_enum(from.getDiskPlace(), health::disk_place::checkpoint), from.getDiskVolumeBytes(),
                        from.getDiskStopsServing()};
  to.health.memory_used_bytes = from.getMemoryUsedBytes();
  to.health.memory_limit_bytes = from.getMemoryLimitBytes();
  to.health.tree = {from.getTreeBytes(), from.getOversizedValueBytes()};
  to.memory = read(from.getMemoryBreakdown());
  to.ahead = read(from.getClientsAhead());
  to.stalled_connections = from.getStalledConnections();
  to.refused = {from.getRefusedRequests(), from.getLimitingNode(), from.getLimitingMemoryBytes(),
                from.getLimitingFreeBytes()};
  for (const auto one : limited(from.getMemories())) to.memories.list.push_back({one.getNode(), one.getBytes()});
}

constexpr std::int64_t year_10000_s = 253'402'300'800;

void write(wire::TlsReport::Builder to, const tls_report& from) {
  to.setNeededCa(from.needed_ca.c_str());
  to.setOtherCa(from.other_ca.c_str());
  to.setOtherCaExpiresS(from.other_ca_expires_s);
  to.setOtherCaWasUsed(from.other_ca_was_used);
  to.setCrlFile(from.crl_file.c_str());
  to.setCrlNextUpdateS(from.crl_next_update_s);
  to.setCrlProblem(from.crl_problem.c_str());
  to.setExpiringClients(from.expiring_clients);
}

tls_report read(wire::TlsReport::Reader from) {
  return {.needed_ca = read_text(from.getNeededCa()),
          .other_ca = read_text(from.getOtherCa()),
          .other_ca_expires_s = std::min(read_amount(from.getOtherCaExpiresS()), year_10000_s),
          .other_ca_was_used = from.getOtherCaWasUsed(),
          .crl_file = read_text(from.getCrlFile()),
          .crl_next_update_s = std::min(read_amount(from.getCrlNextUpdateS()), year_10000_s),
          .crl_problem = read_text(from.getCrlProblem()),
          .expiring_clients = from.getExpiringClients()};
}

void write(wire::NodeReport::Builder to, const node_report& from) {
  to.setId(from.id);
  to.setRelease(from.release.c_str());
  to.setKnownLevel(from.known_level);
  to.setMaxLevel(from.max_level);
  to.setEnsembleLevel(from.ensemble_level);
  write(to.initDeployed(), from.deployed);
  to.setClientAddress(address_text(from.client_address).c_str());
  to.setHttpAddress(address_text(from.http_address).c_str());
  to.setForks(kj::arrayPtr(from.forks.data(), from.forks.size()));
  to.setRivals(kj::arrayPtr(from.rivals.data(), from.rivals.size()));
  to.setExpectedAt(address_text(from.expected_at).c_str());
  to.setFencedBy(from.fenced_by);
  to.setStandbyLagMs(from.standby_lag_ms);
  to.setListedAt(address_text(from.listed_at).c_str());
  if (from.restart) write(to.initRestart(), *from.restart);
  if (from.access) write(to.initAccess(), *from.access);
  to.setHttpTls(from.http_tls);
  to.setPeerSecret(number_of(from.peer_secret));
  to.setUptimeMs(from.uptime_ms);
  to.setMirrorProblem(static_cast<std::uint8_t>(from.mirror));
  write_replication(to, from);
  write_load(to, from);
  to.setSentUs(from.sent_us);
  auto links = to.initLinks(size_of(from.links));
  for (unsigned i = 0; i < links.size(); ++i) write(links[i], from.links[i]);
  to.setCheckpointStalled(from.checkpoint_stalled);
  to.setCheckpointPercent(from.checkpoint_percent);
  to.setCertificateExpiresS(from.certificate_expires_s);
  to.setCertificateWarningFromS(from.certificate_warning_from_s);
  to.setWarnedCertificateExpiresS(from.warned_certificate_expires_s);
  if (from.certificate_expires_s != 0) write(to.initTls(), from.tls);
  if (from.extensions) write_extensions(to, *from.extensions);
  if (from.low_disk) write(to.initLowDisk(), *from.low_disk);
  if (from.backups) write(to.initBackups(), *from.backups);
}

node_report read(wire::NodeReport::Reader from) {
  node_report to;
  to.id = from.getId();
  to.release = read_text(from.getRelease());
  to.known_level = from.getKnownLevel();
  to.max_level = from.getMaxLevel();
  to.ensemble_level = from.getEnsembleLevel();
  to.deployed = read(from.getDeployed());
  to.client_address = read_address(from.getClientAddress());
  to.http_address = read_address(from.getHttpAddress());
  for (const auto id : limited(from.getForks())) to.forks.push_back(id);
  for (const auto id : limited(from.getRivals())) to.rivals.push_back(id);
  to.expected_at = read_address(from.getExpectedAt());
  to.fenced_by = from.getFencedBy();
  to.standby_lag_ms = from.getStandbyLagMs() < 0 ? -1 : read_amount(from.getStandbyLagMs());
  to.listed_at = read_address(from.getListedAt());
  if (from.hasRestart()) to.restart = read(from.getRestart());
  if (from.hasAccess()) to.access = read(from.getAccess());
  to.http_tls = from.getHttpTls();
  to.peer_secret = read_enum(from.getPeerSecret(), secret_use::required);
  to.uptime_ms = read_amount(from.getUptimeMs());
  to.mirror = read_enum(from.getMirrorProblem(), mirror_problem::awaits_machines);
  read_replication(from, to);
  read_load(from, to);
  to.sent_us = read_time(from.getSentUs());
  for (const auto one : limited(from.getLinks())) to.links.push_back(read(one));
  to.checkpoint_stalled = from.getCheckpointStalled();
  to.checkpoint_percent = from.getCheckpointPercent();
  to.certificate_expires_s = std::min(read_amount(from.getCertificateExpiresS()), year_10000_s);
  to.certificate_warning_from_s = std::min(read_amount(from.getCertificateWarningFromS()), year_10000_s);
  to.warned_certificate_expires_s = std::min(read_amount(from.getWarnedCertificateExpiresS()), year_10000_s);
  to.tls = read(from.getTls());
  if (from.hasExtensions()) to.extensions = read(from.getExtensions());
  if (from.hasLowDisk()) to.low_disk = read(from.getLowDisk());
  if (from.hasBackups()) to.backups = read(from.getBackups());
  return to;
}

void write(wire::NodeEntry::Builder to, const node_entry& from) {
  to.setId(from.id);
  to.setConnected(from.connected);
  to.setConnectionProblem(from.connection_problem.c_str());
  to.setCause(number_of(from.cause));
  to.setChangedMs(from.changed_ms);
  to.setKnownLevel(from.known_level);
  to.setClientAddress(address_text(from.client_address).c_str());
  if (from.report) write(to.initReport(), *from.report);
  to.setReportAgeMs(from.report_age_ms);
  if (from.deployed) write(to.initDeployed(), *from.deployed);
}

node_entry read(wire::NodeEntry::Reader from) {
  node_entry to;
  to.id = from.getId();
  to.connected = from.getConnected();
  to.connection_problem = read_text(from.getConnectionProblem());
  to.cause = read_enum(from.getCause(), connection_cause::credentials);
  to.changed_ms = read_amount(from.getChangedMs());
  to.known_level = from.getKnownLevel();
  to.client_address = read_address(from.getClientAddress());
  if (from.hasReport()) to.report = read(from.getReport());
  to.report_age_ms = read_amount(from.getReportAgeMs());
  if (from.hasDeployed()) to.deployed = read(from.getDeployed());
  return to;
}

}  // namespace

shared_bytes encode(const node_report& report) {
  capnp::MallocMessageBuilder message;
  auto to = message.initRoot<wire::NodeReport>();
  write(to, report);
  to.initPadding(ethernet_mtu_bytes);
  return wire::flatten(message);
}

node_report decode_report(const shared_bytes& bytes) {
  wire::flat_message message(bytes);
  return read(message.get<wire::NodeReport>());
}

shared_bytes encode(const ensemble_status& from) {
  const auto& view = from.view;
  capnp::MallocMessageBuilder message;
  auto to = message.initRoot<wire::EnsembleStatus>();
  to.setName(view.name.c_str());
  to.setEnsembleId(view.members.identity.id);
  to.setViewer(view.self);
  to.setNowMs(view.now_ms);
  write(to.initMembers(size_of(view.members.members)), view.members.members);
  write(to.initFormer(size_of(view.members.former)), view.members.former);
  write(to.initRecorded(size_of(view.recorded)), view.recorded);
  auto nodes = to.initNodes(size_of(view.nodes));
  for (unsigned i = 0; i < nodes.size(); ++i) write(nodes[i], view.nodes[i]);
  auto findings = to.initFindings(size_of(from.findings));
  for (unsigned i = 0; i < findings.size(); ++i) {
    findings[i].setId(from.findings[i].id.c_str());
    findings[i].setNode(from.findings[i].node);
    findings[i].setSinceMs(from.findings[i].since_ms);
  }
  return wire::flatten(message);
}

ensemble_status decode_status(const shared_bytes& bytes) {
  wire::flat_message message(bytes);
  const auto from = message.get<wire::EnsembleStatus>();
  ensemble_status to;
  to.view.name = read_text(from.getName());
  to.view.members.identity.id = from.getEnsembleId();
  to.view.self = from.getViewer();
  to.view.now_ms = read_amount(from.getNowMs());
  to.view.members.members = read(from.getMembers());
  to.view.members.former = read(from.getFormer());
  to.view.recorded = read(from.getRecorded());
  for (const auto node : limited(from.getNodes())) to.view.nodes.push_back(read(node));
  for (const auto one : limited(from.getFindings(), max_findings))
    to.findings.push_back(
        {.id = read_text(one.getId()), .node = one.getNode(), .since_ms = read_amount(one.getSinceMs())});
  return to;
}

}  // namespace troupe::status
