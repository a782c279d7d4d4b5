#include "cluster/backup/messages.hpp"

#include <algorithm>
#include <stdexcept>

#include "cluster/backup/archive_codec.hpp"
#include "schema/backup.capnp.h"
#include "schema/flat_message.hpp"

namespace troupe::backup {

namespace {

/// Error texts contain the output of the operator's commands. With this limit a message fits into one atomic write to a pipe.
std::string shortened(std::string_view text) {
  constexpr std::size_t longest_text = 1500;
  return std::string(text.substr(0, longest_text));
}

std::string shortened_name(std::string_view name) {
  constexpr std::size_t longest_name = 100;
  return std::string(name.substr(0, longest_name));
}

void write_catalog(wire::ArchiveState::Builder to, const catalog& from) {
  auto bases = to.initBases(static_cast<unsigned>(from.bases.size()));
  for (unsigned i = 0; i < bases.size(); ++i) {
    bases[i].setTakenMs(from.bases[i].taken_ms);
    bases[i].setLast(from.bases[i].last);
    bases[i].setBytes(from.bases[i].bytes);
  }
  auto ranges = to.initRanges(static_cast<unsigned>(from.ranges.size()));
  for (unsigned i = 0; i < ranges.size(); ++i) {
    ranges[i].setFirst(from.ranges[i].first);
    ranges[i].setLast(from.ranges[i].last);
    ranges[i].setFirstMs(from.ranges[i].first_ms);
    ranges[i].setLastMs(from.ranges[i].last_ms);
    ranges[i].setFollowedBy(static_cast<wire::ArchiveState::Ending>(from.ranges[i].followed_by));
  }
  auto tests = to.initTests(static_cast<unsigned>(from.tests.size()));
  for (unsigned i = 0; i < tests.size(); ++i) {
    tests[i].setAtMs(from.tests[i].at_ms);
    tests[i].setResult(static_cast<wire::ArchiveState::Outcome>(from.tests[i].result));
  }
}

/// A value that only a later release knows becomes the last one that this release knows.
template <class Enum, class WireEnum>
Enum at_most(Enum last, WireEnum value) {
  return static_cast<Enum>(std::min(static_cast<unsigned>(value), static_cast<unsigned>(last)));
}

catalog read_catalog(wire::ArchiveState::Reader from) {
  const auto bases = from.getBases();
  const auto ranges = from.getRanges();
  const auto tests = from.getTests();
  if (bases.size() > catalog::max_bases || ranges.size() > catalog::max_ranges || tests.size() > catalog::max_tests)
    throw std::runtime_error("the catalog of backups is too long");
  catalog to;
  to.bases.reserve(bases.size());
  for (const auto one : bases) to.bases.push_back({one.getTakenMs(), one.getLast(), one.getBytes()});
  to.ranges.reserve(ranges.size());
  for (const auto one : ranges) {
    to.ranges.push_back({one.getFirst(), one.getLast(), one.getFirstMs(), one.getLastMs(),
                         at_most(catalog::ending::new_timeline, one.getFollowedBy())});
  }
  to.tests.reserve(tests.size());
  for (const auto one : tests) to.tests.push_back({one.getAtMs(), at_most(catalog::outcome::skipped, one.getResult())});
  return to;
}

void write(wire::ArchiveState::Builder to, const archive_state& from) {
  to.setRepositoryId(from.repository_id);
  to.setLocation(from.location);
  to.setUnavailable(from.unavailable);
  to.setCheckedMs(from.checked_ms);
  to.setBaseName(shortened_name(from.base_name).c_str());
  to.setBaseMs(from.base_ms);
  to.setRestorableFrom(from.restorable_from);
  to.setArchived(from.archived);
  to.setArchivedMs(from.archived_ms);
  to.setLogEnd(from.log_end);
  to.setGaps(from.gaps);
  to.setVerifiedMs(from.verified_ms);
  to.setVerifyAfterMs(from.verify_after_ms);
  to.setVerifySkipped(from.verify_skipped);
  to.setFailedVerifications(from.failed_verifications);
  to.setVerificationFailedMs(from.verification_failed_ms);
  to.setDamaged(from.corrupted);
  to.setBusy(from.busy);
  to.setFailures(from.failures);
  to.setConsecutiveFailures(from.consecutive_failures);
  to.setProblem(shortened(from.problem).c_str());
  to.setCause(static_cast<std::uint8_t>(from.cause));
  write_catalog(to, from.catalog);
  to.setLeaseToken(from.lease_token);
  to.setOtherHead(shortened_name(from.other_head).c_str());
}

archive_state read(wire::ArchiveState::Reader from) {
  archive_state to;
  to.repository_id = from.getRepositoryId();
  to.location = from.getLocation();
  to.unavailable = from.getUnavailable();
  to.checked_ms = from.getCheckedMs();
  to.base_name = shortened_name(wire::view(from.getBaseName()));
  to.base_ms = from.getBaseMs();
  to.restorable_from = from.getRestorableFrom();
  to.archived = from.getArchived();
  to.archived_ms = from.getArchivedMs();
  to.log_end = from.getLogEnd();
  to.gaps = from.getGaps();
  to.verified_ms = from.getVerifiedMs();
  to.verify_after_ms = from.getVerifyAfterMs();
  to.verify_skipped = from.getVerifySkipped();
  to.failed_verifications = from.getFailedVerifications();
  to.verification_failed_ms = from.getVerificationFailedMs();
  to.corrupted = from.getDamaged();
  to.busy = from.getBusy();
  to.failures = from.getFailures();
  to.consecutive_failures = from.getConsecutiveFailures();
  to.problem = shortened(wire::view(from.getProblem()));
  if (from.getCause() <= static_cast<std::uint8_t>(problem_kind::faulty_operation))
    to.cause = static_cast<problem_kind>(from.getCause());
  to.catalog = read_catalog(from);
  to.lease_token = from.getLeaseToken();
  to.other_head = shortened_name(wire::view(from.getOtherHead()));
  return to;
}

void write(wire::BackupAssignment::Builder to, const assignment& from) {
  to.setNumber(from.number);
  to.setWorker(from.worker);
  to.setIncarnation(from.incarnation);
}

assignment read(wire::BackupAssignment::Reader from) {
  return {from.getNumber(), from.getWorker(), from.getIncarnation()};
}

void write(wire::ArchiveRecord::Builder to, const archive_record& from) {
  write(to.initAuthor(), from.author);
  to.setSequence(from.sequence);
  write(to.initState(), from.state);
}

archive_record read(wire::ArchiveRecord::Reader from) {
  return {read(from.getAuthor()), from.getSequence(), read(from.getState())};
}

}  // namespace

shared_bytes encode(const heartbeat& from) {
  capnp::MallocMessageBuilder message;
  auto to = message.initRoot<wire::BackupHeartbeat>();
  to.setIncarnation(from.incarnation);
  to.setServing(from.serving);
  to.setLeading(from.leading);
  write(to.initAssignment(), from.assigned);
  write(to.initRecord(), from.record);
  to.setLagMs(from.lag_ms);
  auto keys = to.initKeys(static_cast<unsigned>(from.keys.size()));
  for (unsigned i = 0; i < keys.size(); ++i) keys.set(i, from.keys[i].c_str());
  return wire::flatten(message);
}

void write_archive_state(wire::ArchiveState::Builder to, const archive_state& from) { write(to, from); }

archive_state read_archive_state(wire::ArchiveState::Reader from) { return read(from); }

heartbeat decode_heartbeat(const shared_bytes& bytes) {
  wire::flat_message message(bytes);
  const auto from = message.get<wire::BackupHeartbeat>();
  if (from.getLagMs() < 0) throw std::runtime_error("the lag is negative");
  if (from.getKeys().size() > max_keys) throw std::runtime_error("the list of keys is too long");
  key_ids keys;
  for (const auto id : from.getKeys()) keys.push_back(shortened_name(wire::view(id)));
  return {from.getIncarnation(),  from.getServing(), from.getLeading(), read(from.getAssignment()),
          read(from.getRecord()), from.getLagMs(),   std::move(keys)};
}

shared_bytes encode(const saved_record& from) {
  capnp::MallocMessageBuilder message;
  auto to = message.initRoot<wire::SavedArchiveRecord>();
  write(to.initRecord(), from.record);
  to.setWaitingSinceMs(from.waiting_since_ms);
  to.setTimeline(from.timeline.c_str());
  to.setPlace(from.place);
  return wire::flatten(message);
}

saved_record decode_saved_record(const shared_bytes& bytes) {
  wire::flat_message message(bytes);
  const auto from = message.get<wire::SavedArchiveRecord>();
  return {read(from.getRecord()), from.getWaitingSinceMs(), std::string(wire::view(from.getTimeline())),
          from.getPlace()};
}

shared_bytes encode(const work_order& from) {
  capnp::MallocMessageBuilder message;
  auto to = message.initRoot<wire::BackupOrder>();
  to.setCommitted(from.committed);
  to.setTreeBytes(from.tree_bytes);
  write(to.initKnown(), from.known);
  to.setDigestZxid(from.digest.zxid);
  to.setDigest(from.digest.sum);
  to.setNodeStopped(from.node_stopped);
  return wire::flatten(message);
}

work_order decode_work_order(const shared_bytes& bytes) {
  wire::flat_message message(bytes);
  const auto from = message.get<wire::BackupOrder>();
  return {from.getCommitted(),
          from.getTreeBytes(),
          read(from.getKnown()),
          {from.getDigestZxid(), from.getDigest()},
          from.getNodeStopped()};
}

shared_bytes encode(const report& from) {
  capnp::MallocMessageBuilder message;
  auto to = message.initRoot<wire::BackupReport>();
  const auto* line = std::get_if<notice>(&from);
  if (line == nullptr)
    write(to.initState(), std::get<archive_state>(from));
  else if (line->level == severity::info)
    to.setInfo(shortened(line->text).c_str());
  else
    to.setWarning(shortened(line->text).c_str());
  return wire::flatten(message);
}

report decode_report(const shared_bytes& bytes) {
  wire::flat_message message(bytes);
  const auto from = message.get<wire::BackupReport>();
  switch (from.which()) {
    case wire::BackupReport::STATE:
      return read(from.getState());
    case wire::BackupReport::INFO:
      return notice{severity::info, std::string(wire::view(from.getInfo()))};
    case wire::BackupReport::WARNING:
      return notice{severity::warning, std::string(wire::view(from.getWarning()))};
  }
  throw std::runtime_error("unknown kind of report");
}

}  // namespace troupe::backup
