/// Messages as flat Cap'n Proto (schema/zab.capnp, schema/election.capnp). Encoding builds in place: the words that a
/// message takes are counted first, so that one allocation and one pass suffice also for thousands of records.

#include <capnp/message.h>
#include <capnp/serialize.h>

#include <algorithm>
#include <stdexcept>
#include <string>

#include "cluster/members/history_relation.hpp"
#include "cluster/members/members_record.hpp"
#include "cluster/zab/messages.hpp"
#include "schema/election.capnp.h"
#include "schema/zab.capnp.h"

namespace troupe::zab {

namespace {

template <class... F>
struct overloaded : F... {
  using F::operator()...;
};
template <class... F>
overloaded(F...) -> overloaded<F...>;

constexpr std::size_t words(std::size_t bytes) { return (bytes + 7) / 8; }
template <class T>
constexpr std::size_t struct_words() {
  return capnp::_::structSize<T>().total();
}

/// One segment inside the string that will be the frame, behind the 8 bytes of the segment table.
class frame_builder final : public capnp::MessageBuilder {
 public:
  explicit frame_builder(std::size_t room) : frame_(8 + 8 * room, '\0'), words_(room) {}

  kj::ArrayPtr<capnp::word> allocateSegment(unsigned least) override {
    if (taken_ || least > words_)
      throw std::logic_error("zab frame counted as " + std::to_string(words_) + " words is too small by " +
                             std::to_string(least));
    taken_ = true;
    return {reinterpret_cast<capnp::word*>(frame_.data() + 8), words_};
  }

  std::string finish() {
    auto used = static_cast<std::uint32_t>(getSegmentsForOutput()[0].size());
    std::uint32_t table[2] = {0, used};  // one segment; little-endian, as are all machines that Troupe runs on
    std::memcpy(frame_.data(), table, sizeof table);
    frame_.resize(8 + 8 * std::size_t{used});
    return std::move(frame_);
  }

 private:
  std::string frame_;
  std::size_t words_;
  bool taken_ = false;
};

template <class Text>
capnp::Data::Reader raw(const Text& s) {
  return {reinterpret_cast<const kj::byte*>(s.data()), s.size()};
}
capnp::Text::Reader text(const std::string& s) { return {s.c_str(), s.size()}; }

std::size_t body_words(const message& what) {
  return std::visit(
      overloaded{
          [](const follower_info&) { return struct_words<wire::FollowerInfo>(); },
          [](const leader_info& body) { return body.epochs.empty() ? 0 : words(epochs_text(body.epochs).size() + 1); },
          [](const ack_epoch&) { return struct_words<wire::AckEpoch>(); },
          [](const snap_chunk& body) {
            return struct_words<wire::SnapChunk>() + words(body.chunk.size()) + struct_words<wire::Record>() +
                   words(body.members.payload.size());
          },
          [](const introduction& body) {
            return struct_words<wire::Introduction>() + words(epochs_text(body.epochs).size() + 1) +
                   struct_words<wire::Record>() + words(body.members.payload.size());
          },
          [](const successor&) { return struct_words<wire::Successor>(); },
          [](const progress&) { return struct_words<wire::Progress>(); },
          [](const proposals& body) {
            auto count = struct_words<wire::Proposals>() + 1 + body.records.size() * struct_words<wire::Record>();
            for (auto& one : body.records) count += words(one.payload.size());
            return count + words(body.origins.size());
          },
          [](const records_wanted& body) { return body.zxids.size(); },
          [](const records_found& body) {
            auto count = struct_words<wire::RecordsFound>() + 1 + body.missing.size() +
                         body.records.size() * struct_words<wire::Record>();
            for (auto& one : body.records) count += words(one.payload.size());
            return count;
          },
          [](const ping& body) {
            return 1 + body.reached.size() * struct_words<wire::Reach>() + words(body.origins.size()) + 1 +
                   struct_words<wire::Memories>() + body.memories.size() * struct_words<wire::MemberMemory>();
          },
          [](const pong& body) {
            return struct_words<wire::Pong>() + struct_words<wire::Health>() + body.touched.size() +
                   words(body.unreached.size()) + 1 + body.memories.size() * struct_words<wire::MemberMemory>() +
                   (body.tree ? struct_words<wire::OwnTree>() + words(epochs_text(body.tree->epochs).size() + 1) : 0);
          },
          [](const requests& body) {
            auto count = 1 + body.list.size() * struct_words<wire::Request>();
            for (auto& one : body.list) {
              count += words(one.body.size());
              if (!one.creds || one.creds->empty()) continue;
              count += 1 + one.creds->size() * struct_words<wire::Credential>();
              for (auto& c : *one.creds) count += words(c.scheme.size() + 1) + words(c.name.size() + 1);
            }
            return count;
          },
          [](const replies& body) {
            auto count = 1 + body.list.size() * struct_words<wire::Reply>();
            for (auto& one : body.list) count += words(one.body.size());
            return count;
          },
          [](const auto&) { return std::size_t{0}; },
      },
      what.body);
}

void write_records(capnp::List<wire::Record>::Builder list, const log_records& records) {
  unsigned i = 0;
  for (auto& record : records) {
    auto to = list[i++];
    to.setZxid(record.zxid);
    to.setPayload(raw(record.payload));
  }
}

void write_memories(capnp::List<wire::MemberMemory>::Builder list, const std::vector<health::member_memory>& all) {
  for (unsigned i = 0; i < list.size(); ++i) {
    list[i].setNode(all[i].node);
    list[i].setBytes(all[i].bytes);
    list[i].setVersion(all[i].version);
  }
}

void write_ping(wire::Zab::Builder out, const ping& body) {
  out.setPing(body.serial);
  out.setFreeMemory(body.free_memory_bytes);
  if (!body.origins.empty()) out.setOrigins(raw(body.origins));
  if (!body.memories.empty()) {
    auto to = out.initMemories();
    to.setTreeBytes(body.tree.bytes);
    to.setOversizedValueBytes(body.tree.oversized_value_bytes);
    write_memories(to.initMembers(static_cast<unsigned>(body.memories.size())), body.memories);
  }
  if (body.reached.empty()) return;
  auto list = out.initReached(static_cast<unsigned>(body.reached.size()));
  for (unsigned i = 0; i < list.size(); ++i) {
    list[i].setNode(body.reached[i].node);
    list[i].setZxid(body.reached[i].zxid);
  }
}

void write_own_tree(wire::OwnTree::Builder to, const own_tree& from) {
  to.setEnsembleId(from.ensemble_id);
  to.setHasGrown(from.has_grown);
  to.setCurrentEpoch(from.current_epoch);
  to.setLastWrite(from.last_write);
  to.setEpochs(epochs_text(from.epochs).c_str());
}

void write_health(wire::Health::Builder out, const health::node_health& now) {
  out.setDiskSpeed(static_cast<std::uint8_t>(now.disk_speed));
  out.setDiskSpace(static_cast<std::uint8_t>(now.disk_space));
  out.setMemory(static_cast<std::uint8_t>(now.memory));
  out.setDiskFreeBytes(now.disk_free_bytes);
  out.setMemoryUsedBytes(now.memory_used_bytes);
  out.setMemoryLimitBytes(now.memory_limit_bytes);
  out.setTreeLimitBytes(now.tree_limit_bytes);
}

void fill(wire::Zab::Builder out, const message& what) {
  out.setEpoch(what.epoch);
  std::visit(overloaded{
                 [&](const follower_info& body) {
                   auto to = out.initFollowerInfo();
                   to.setAcceptedEpoch(body.accepted_epoch);
                   to.setLastZxid(body.last);
                   to.setObserver(body.observer);
                   to.setInstance(body.instance);
                   to.setLeaderPriority(body.leader_priority);
                   to.setMemory(body.memory_bytes);
                 },
                 [&](const leader_info& body) {
                   out.setLeaderInfo();
                   out.setNoVote(body.no_vote);
                   if (!body.epochs.empty()) out.setEpochs(epochs_text(body.epochs).c_str());
                 },
                 [&](const ack_epoch& body) {
                   auto to = out.initAckEpoch();
                   to.setCurrentEpoch(body.current_epoch);
                   to.setLastZxid(body.last);
                   to.setRepeated(body.repeated);
                   to.setLost(body.lost);
                   to.setIsNew(body.is_new);
                   to.setCopied(body.copied);
                   to.setLacksAnnouncedMembers(body.lacks_announced_members);
                   to.setVotersDigest(body.voters_digest);
                   to.setResumeZxid(body.resume.zxid);
                   to.setResumeIndex(body.resume.index);
                   to.setForbidsBootstrap(body.forbids_bootstrap);
                 },
                 [&](const trunc& body) { out.setTrunc(body.to); },
                 [&](const truncated& body) { out.setTruncated(body.last); },
                 [&](const snap_chunk& body) {
                   auto to = out.initSnapChunk();
                   to.setZxid(body.zxid);
                   to.setIndex(body.index);
                   to.setLast(body.last);
                   to.setChunk(raw(body.chunk));
                   if (body.members.zxid == 0) return;
                   to.initMembers().setZxid(body.members.zxid);
                   to.getMembers().setPayload(raw(body.members.payload));
                 },
                 [&](const snap_ack& body) { out.setSnapAck(body.index); },
                 [&](const proposals& body) {
                   auto to = out.initProposals();
                   to.setCommit(body.commit);
                   if (!body.origins.empty()) out.setOrigins(raw(body.origins));
                   write_records(to.initRecords(static_cast<unsigned>(body.records.size())), body.records);
                 },
                 [&](const new_leader& body) { out.setNewLeader(body.last); },
                 [&](const ack_new_leader&) { out.setAckNewLeader(); },
                 [&](const up_to_date& body) { out.setUpToDate(body.commit); },
                 [&](const ack& body) { out.setAck(body.last); },
                 [&](const commit_up_to& body) { out.setCommit(body.commit); },
                 [&](const ping& body) { write_ping(out, body); },
                 [&](const pong& body) {
                   auto to = out.initPong();
                   to.setSerial(body.serial);
                   auto list = to.initTouched(static_cast<unsigned>(body.touched.size()));
                   for (unsigned i = 0; i < list.size(); ++i) list.set(i, body.touched[i]);
                   to.setDigestZxid(body.digest_zxid);
                   to.setDigest(body.digest);
                   to.setDigestForm(body.digest_form);
                   to.setReceiving(body.receiving);
                   if (!body.unreached.empty()) to.setUnreached(raw(body.unreached));
                   if (!body.memories.empty())
                     write_memories(to.initMemories(static_cast<unsigned>(body.memories.size())), body.memories);
                   if (body.health) write_health(to.initHealth(), *body.health);
                   if (body.tree) write_own_tree(to.initTree(), *body.tree);
                 },
                 [&](const records_wanted& body) {
                   auto list = out.initRecordsWanted(static_cast<unsigned>(body.zxids.size()));
                   for (unsigned i = 0; i < list.size(); ++i) list.set(i, body.zxids[i]);
                 },
                 [&](const records_found& body) {
                   auto to = out.initRecordsFound();
                   write_records(to.initRecords(static_cast<unsigned>(body.records.size())), body.records);
                   auto missing = to.initMissing(static_cast<unsigned>(body.missing.size()));
                   for (unsigned i = 0; i < missing.size(); ++i) missing.set(i, body.missing[i]);
                   to.setServing(body.serving);
                   to.setWhole(body.whole);
                 },
                 [&](const introduction& body) {
                   auto to = out.initIntroduction();
                   to.initMembers().setZxid(body.members.zxid);
                   to.getMembers().setPayload(raw(body.members.payload));
                   to.setServing(body.serving);
                   to.setEpochs(epochs_text(body.epochs).c_str());
                   to.setMoving(body.moving);
                 },
                 [&](const progress& body) {
                   auto to = out.initProgress();
                   to.setInstance(body.instance);
                   to.setDurable(body.durable);
                   to.setPing(body.ping);
                 },
                 [&](const confirmed& body) { out.setConfirmed(body.ping); },
                 [&](const differs& body) { out.setDiffers(body.zxid); },
                 [&](const successor& body) {
                   auto to = out.initSuccessor();
                   to.setNode(body.node);
                   to.setLastZxid(body.last);
                 },
                 [&](const requests& body) {
                   auto list = out.initRequests(static_cast<unsigned>(body.list.size()));
                   unsigned i = 0;
                   for (auto& one : body.list) {
                     auto to = list[i++];
                     to.setId(one.id);
                     to.setSession(one.session);
                     to.setXid(one.xid);
                     to.setPipeline(one.pipeline);
                     to.setIsNumbered(one.is_numbered);
                     to.setOp(static_cast<std::int32_t>(one.op));
                     to.setBody(raw(one.body));
                     if (!one.creds || one.creds->empty()) continue;
                     auto creds = to.initCredentials(static_cast<unsigned>(one.creds->size()));
                     for (unsigned k = 0; k < creds.size(); ++k) {
                       creds[k].setScheme(text((*one.creds)[k].scheme));
                       creds[k].setName(text((*one.creds)[k].name));
                     }
                   }
                 },
                 [&](const replies& body) {
                   out.setAwaitedPing(body.awaited_ping);
                   auto list = out.initReplies(static_cast<unsigned>(body.list.size()));
                   unsigned i = 0;
                   for (auto& one : body.list) {
                     auto to = list[i++];
                     to.setId(one.id);
                     to.setError(static_cast<std::int32_t>(one.error));
                     to.setAfter(one.after);
                     to.setBody(raw(one.body));
                   }
                 },
             },
             what.body);
}

/// A frame of less is copied out of the buffer that it was received in before parts of it are kept: such a buffer is of
/// some hundred KiB and holds many small frames, so that a record of some bytes would keep all of it in memory.
constexpr std::size_t large_frame = std::size_t{128} << 10;

/// A frame to read: aligned (copied if it is not), of whole words, and with a limit on what reading may traverse: a
/// well-formed message touches every word once.
class frame_reader {
 public:
  explicit frame_reader(const shared_bytes& f)
      : frame_(f.aligned() ? f : shared_bytes::copy_of(f.view())), reader_(checked(frame_), options(frame_)) {}

  template <class T>
  typename T::Reader root() {
    return reader_.getRoot<T>();
  }
  /// The same bytes, for slices that may be kept for long.
  shared_bytes to_keep() const { return frame_.size() < large_frame ? shared_bytes::copy_of(frame_.view()) : frame_; }
  /// `kept`: from to_keep().
  shared_bytes slice(const shared_bytes& kept, capnp::Data::Reader d) const {
    if (d.size() == 0) return {};
    return kept.slice(static_cast<std::size_t>(reinterpret_cast<const char*>(d.begin()) - frame_.data()), d.size());
  }

 private:
  static kj::ArrayPtr<const capnp::word> checked(const shared_bytes& f) {
    if (f.size() < 16 || f.size() % 8)
      throw std::runtime_error("a frame of " + std::to_string(f.size()) + " bytes is not a Cap'n Proto message");
    return {reinterpret_cast<const capnp::word*>(f.data()), f.size() / 8};
  }
  static capnp::ReaderOptions options(const shared_bytes& f) { return {2 * (f.size() / 8) + 64, 16}; }

  shared_bytes frame_;
  capnp::FlatArrayMessageReader reader_;
};

zxid_t zxid(std::int64_t v) {
  if (v < 0) throw std::runtime_error("a zab message carries the negative zxid " + std::to_string(v));
  return v;
}

std::string bytes(capnp::Data::Reader d) { return {reinterpret_cast<const char*>(d.begin()), d.size()}; }
std::string string(capnp::Text::Reader t) { return {t.begin(), t.size()}; }

log_records read_records(capnp::List<wire::Record>::Reader list, const frame_reader& frame) {
  log_records out;
  out.reserve(list.size());
  auto kept = frame.to_keep();
  for (auto r : list) out.push_back({zxid(r.getZxid()), frame.slice(kept, r.getPayload())});
  return out;
}

std::vector<node_id> read_node_ids(capnp::Data::Reader ids) {
  if (ids.size() > 255) throw std::runtime_error("a zab message names more than 255 nodes");
  return {ids.begin(), ids.end()};
}

proposals read_proposals(wire::Zab::Reader in, const frame_reader& frame) {
  const auto body = in.getProposals();
  return {read_records(body.getRecords(), frame), zxid(body.getCommit()), read_node_ids(in.getOrigins())};
}

health::node_health read_health(wire::Health::Reader in) {
  // A state that a later release adds is taken for the worst that we know.
  const auto state_of = [](std::uint8_t number) {
    return std::min(static_cast<health::state>(number), health::state::critical);
  };
  health::node_health out;
  out.disk_speed = state_of(in.getDiskSpeed());
  out.disk_space = state_of(in.getDiskSpace());
  out.memory = state_of(in.getMemory());
  out.disk_free_bytes = in.getDiskFreeBytes();
  out.memory_used_bytes = in.getMemoryUsedBytes();
  out.memory_limit_bytes = in.getMemoryLimitBytes();
  out.tree_limit_bytes = in.getTreeLimitBytes();
  return out;
}

std::vector<health::member_memory> read_memories(capnp::List<wire::MemberMemory>::Reader list) {
  std::vector<health::member_memory> all;
  for (auto one : list)
    if (all.empty() || one.getNode() > all.back().node)
      all.push_back({one.getNode(), one.getBytes(), one.getVersion()});
  return all;
}

ping read_ping(wire::Zab::Reader in) {
  ping out{in.getPing(), {}, read_node_ids(in.getOrigins()), in.getFreeMemory()};
  for (auto one : in.getReached()) out.reached.push_back({one.getNode(), zxid(one.getZxid())});
  const auto memories = in.getMemories();
  out.memories = read_memories(memories.getMembers());
  if (!out.memories.empty()) out.tree = {memories.getTreeBytes(), memories.getOversizedValueBytes()};
  return out;
}

records_found read_found(wire::RecordsFound::Reader in, const frame_reader& frame) {
  records_found out{read_records(in.getRecords(), frame), {}, in.getServing(), in.getWhole()};
  for (auto v : in.getMissing()) out.missing.push_back(zxid(v));
  return out;
}

own_tree read_own_tree(wire::OwnTree::Reader in, zxid_t last) {
  auto epochs = parse_epochs(in.getEpochs().cStr());
  if (!epochs) throw std::runtime_error("the epochs of a node's own tree are malformed");
  return {in.getEnsembleId(),      in.getHasGrown(),  in.getCurrentEpoch(), last,
          zxid(in.getLastWrite()), std::move(*epochs)};
}

introduction read_introduction(wire::Introduction::Reader in) {
  const auto record = in.getMembers();
  introduction out{{zxid(record.getZxid()), shared_bytes::copy_of(bytes(record.getPayload()))}, in.getServing()};
  const auto said = members::read_members(out.members);
  if (out.members.zxid == 0 || !said || said->members.identity.id == 0)
    throw std::runtime_error("an introduction does not name an ensemble");
  auto epochs = parse_epochs(in.getEpochs().cStr());
  if (!epochs) throw std::runtime_error("the epochs of an introduction are malformed");
  out.epochs = std::move(*epochs);
  out.moving = in.getMoving();
  return out;
}

requests read_requests(capnp::List<wire::Request>::Reader list) {
  requests out;
  out.list.reserve(list.size());
  for (auto in : list) {
    commit::forwarded_request request;
    request.id = in.getId();
    request.session = in.getSession();
    request.xid = in.getXid();
    request.pipeline = in.getPipeline();
    request.is_numbered = in.getIsNumbered();
    request.op = static_cast<zk::op>(in.getOp());
    request.body = bytes(in.getBody());
    tree::credentials creds;
    for (auto c : in.getCredentials()) creds.push_back({string(c.getScheme()), string(c.getName())});
    request.creds = std::make_shared<const tree::credentials>(std::move(creds));
    out.list.push_back(std::move(request));
  }
  return out;
}

replies read_replies(wire::Zab::Reader in) {
  const auto list = in.getReplies();
  replies out{{}, in.getAwaitedPing()};
  out.list.reserve(list.size());
  for (auto r : list)
    out.list.push_back({r.getId(), static_cast<zk::err>(r.getError()), zxid(r.getAfter()), bytes(r.getBody())});
  return out;
}

}  // namespace

std::string encode(const message& what) {
  frame_builder frame(1 + struct_words<wire::Zab>() + body_words(what));
  fill(frame.initRoot<wire::Zab>(), what);
  return frame.finish();
}

message decode_message(const shared_bytes& bytes_of_frame) {
  frame_reader frame(bytes_of_frame);
  auto in = frame.root<wire::Zab>();
  message out;
  out.epoch = in.getEpoch();
  switch (in.which()) {
    case wire::Zab::FOLLOWER_INFO: {
      auto body = in.getFollowerInfo();
      out.body = follower_info{body.getAcceptedEpoch(), zxid(body.getLastZxid()), body.getObserver(),
                               body.getInstance(),      body.getLeaderPriority(), body.getMemory()};
      break;
    }
    case wire::Zab::LEADER_INFO:
      out.body = leader_info{in.getNoVote(), parse_epochs(in.getEpochs().cStr()).value_or(epoch_chain{})};
      break;
    case wire::Zab::ACK_EPOCH: {
      auto body = in.getAckEpoch();
      out.body = ack_epoch{body.getCurrentEpoch(),
                           zxid(body.getLastZxid()),
                           body.getRepeated(),
                           body.getLost(),
                           body.getIsNew(),
                           body.getCopied(),
                           body.getLacksAnnouncedMembers(),
                           body.getVotersDigest(),
                           {zxid(body.getResumeZxid()), body.getResumeIndex()},
                           body.getForbidsBootstrap()};
      break;
    }
    case wire::Zab::TRUNC:
      out.body = trunc{zxid(in.getTrunc())};
      break;
    case wire::Zab::TRUNCATED:
      out.body = truncated{zxid(in.getTruncated())};
      break;
    case wire::Zab::SNAP_CHUNK: {
      auto body = in.getSnapChunk();
      const auto kept = frame.to_keep();
      snap_chunk chunk{zxid(body.getZxid()), body.getIndex(), body.getLast(), frame.slice(kept, body.getChunk())};
      if (body.hasMembers())
        chunk.members = {zxid(body.getMembers().getZxid()), frame.slice(kept, body.getMembers().getPayload())};
      out.body = std::move(chunk);
      break;
    }
    case wire::Zab::SNAP_ACK:
      out.body = snap_ack{in.getSnapAck()};
      break;
    case wire::Zab::PROPOSALS:
      out.body = read_proposals(in, frame);
      break;
    case wire::Zab::NEW_LEADER:
      out.body = new_leader{zxid(in.getNewLeader())};
      break;
    case wire::Zab::ACK_NEW_LEADER:
      out.body = ack_new_leader{};
      break;
    case wire::Zab::UP_TO_DATE:
      out.body = up_to_date{zxid(in.getUpToDate())};
      break;
    case wire::Zab::ACK:
      out.body = ack{zxid(in.getAck())};
      break;
    case wire::Zab::COMMIT:
      out.body = commit_up_to{zxid(in.getCommit())};
      break;
    case wire::Zab::PING:
      out.body = read_ping(in);
      break;
    case wire::Zab::PONG: {
      auto body = in.getPong();
      auto list = body.getTouched();
      pong answer{body.getSerial(), {}, zxid(body.getDigestZxid()), body.getDigest(), body.getDigestForm()};
      answer.receiving = body.getReceiving();
      answer.unreached = read_node_ids(body.getUnreached());
      answer.memories = read_memories(body.getMemories());
      answer.touched.reserve(list.size());
      for (auto id : list) answer.touched.push_back(id);
      if (body.hasHealth()) answer.health = read_health(body.getHealth());
      if (body.hasTree()) answer.tree = read_own_tree(body.getTree(), answer.digest_zxid);
      out.body = std::move(answer);
      break;
    }
    case wire::Zab::REQUESTS:
      out.body = read_requests(in.getRequests());
      break;
    case wire::Zab::REPLIES:
      out.body = read_replies(in);
      break;
    case wire::Zab::RECORDS_WANTED: {
      records_wanted wanted;
      for (auto v : in.getRecordsWanted()) wanted.zxids.push_back(zxid(v));
      out.body = std::move(wanted);
      break;
    }
    case wire::Zab::RECORDS_FOUND:
      out.body = read_found(in.getRecordsFound(), frame);
      break;
    case wire::Zab::DIFFERS:
      out.body = differs{zxid(in.getDiffers())};
      break;
    case wire::Zab::SUCCESSOR:
      out.body = successor{in.getSuccessor().getNode(), zxid(in.getSuccessor().getLastZxid())};
      break;
    case wire::Zab::PROGRESS: {
      const auto body = in.getProgress();
      out.body = progress{body.getInstance(), zxid(body.getDurable()), body.getPing()};
      break;
    }
    case wire::Zab::CONFIRMED:
      out.body = confirmed{in.getConfirmed()};
      break;
    case wire::Zab::INTRODUCTION:
      out.body = read_introduction(in.getIntroduction());
      break;
    default:
      throw std::runtime_error("a zab message of the unknown kind " + std::to_string(in.which()));
  }
  return out;
}

std::string encode(const notification& vote) {
  const auto sender_words = vote.sender ? struct_words<wire::ElectionSender>() + words(vote.sender->peers.size()) : 0;
  frame_builder frame(1 + struct_words<wire::ElectionNotification>() + sender_words);
  auto out = frame.initRoot<wire::ElectionNotification>();
  out.setState(static_cast<wire::State>(vote.state));
  out.setLeader(vote.leader);
  out.setZxid(vote.zxid);
  out.setEpoch(vote.epoch);
  out.setRound(vote.round);
  if (vote.sender) {
    auto sender = out.initSender();
    sender.setEpoch(vote.sender->epoch);
    sender.setZxid(vote.sender->zxid);
    sender.setPeers(kj::arrayPtr(vote.sender->peers.data(), vote.sender->peers.size()));
  }
  return frame.finish();
}

notification decode_notification(const shared_bytes& bytes_of_frame) {
  frame_reader frame(bytes_of_frame);
  auto in = frame.root<wire::ElectionNotification>();
  if (in.getState() > wire::State::OBSERVING) throw std::runtime_error("a notification of an unknown state");
  notification out{static_cast<notification::state_t>(in.getState()), in.getLeader(), zxid(in.getZxid()), in.getEpoch(),
                   in.getRound()};
  if (!in.hasSender()) return out;
  const auto sender = in.getSender();
  if (sender.getPeers().size() > 255) throw std::runtime_error("a notification names more than 255 peers");
  out.sender = {sender.getEpoch(), zxid(sender.getZxid())};
  for (const auto id : sender.getPeers()) out.sender->peers.push_back(id);
  return out;
}

}  // namespace troupe::zab
