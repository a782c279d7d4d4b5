#include "cluster/members/members_record.hpp"

#include <cstring>
#include <stdexcept>

#include "cluster/members/member_lines.hpp"
#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"
#include "schema/zookeeper.hpp"

namespace troupe::members {

namespace {

/// One segment that fills the payload: tests have payloads of other kinds.
bool is_message(const shared_bytes& payload) {
  if (payload.size() < 16 || payload.size() % 8 != 0) return false;
  std::uint32_t head[2];
  std::memcpy(head, payload.data(), sizeof head);
  return head[0] == 0 && head[1] == payload.size() / 8 - 1;
}

/// Such transactions change the znode of the configuration, so that its path stands in them. To look for it takes a fraction of what
/// reading a message does, unless it is a long one.
bool may_name_members(std::string_view payload) {
  constexpr std::size_t long_payload = 512;
  return payload.size() > long_payload || payload.find(config_path) != std::string_view::npos;
}

zab::membership list_in(zxid_t zxid, std::string_view text) {
  auto list = parse_lines(text);
  if (!list.error.empty())
    throw std::runtime_error("transaction " + std::to_string(zxid) +
                             " holds a membership that cannot be parsed: " + list.error);
  return {std::move(list.members), {}, list.version};
}

zab::ensemble_identity read_identity(wire::EnsembleIdentity::Reader from) {
  zab::ensemble_identity identity{from.getId(), from.getSince(), from.getCreatedMs(), from.getAutomatic()};
  for (const auto one : from.getAncestors()) identity.ancestors.push_back({one.getId(), one.getBranchZxid()});
  for (const auto one : from.getBound()) identity.instances.bound.push_back({one.getNode(), one.getInstance()});
  for (const auto instance : from.getRetired()) identity.instances.retired.push_back(instance);
  identity.wanted_voters = from.getWantedVoters();
  return identity;
}

void write_identity(wire::EnsembleIdentity::Builder to, const zab::ensemble_identity& identity) {
  to.setId(identity.id);
  to.setSince(identity.since);
  to.setCreatedMs(identity.created_ms);
  to.setAutomatic(identity.automatic);
  to.setWantedVoters(identity.wanted_voters);
  auto ancestors = to.initAncestors(static_cast<unsigned>(identity.ancestors.size()));
  for (unsigned index = 0; index < ancestors.size(); ++index) {
    ancestors[index].setId(identity.ancestors[index].id);
    ancestors[index].setBranchZxid(identity.ancestors[index].branch_zxid);
  }
  const auto& instances = identity.instances;
  auto bound = to.initBound(static_cast<unsigned>(instances.bound.size()));
  for (unsigned index = 0; index < bound.size(); ++index) {
    bound[index].setNode(instances.bound[index].node);
    bound[index].setInstance(instances.bound[index].instance);
  }
  to.setRetired(kj::arrayPtr(instances.retired.data(), instances.retired.size()));
}

void write_list(wire::BeginMembers::Builder to, const zab::membership& list) {
  const auto text = to_text(list);
  wire::set_text(to.initFormer(static_cast<unsigned>(text.size())), text);
}

}  // namespace

std::optional<members_record> read_members(const log_record& record) {
  if (!is_message(record.payload) || !may_name_members(record.payload.view())) return std::nullopt;
  wire::flat_message message(record.payload);
  const auto txn = message.get<wire::Transaction>();
  const auto changes = txn.getChanges();
  if (changes.size() != 1) return std::nullopt;
  const auto change = changes[0];
  if (change.getOp() != static_cast<std::int32_t>(zk::op::reconfig)) return std::nullopt;
  const auto bytes = shared_bytes::copy_of(wire::view(txn.getResult()));
  members_record out;
  if (change.isSetData()) {
    out.members = list_in(record.zxid, wire::view(change.getSetData().getData()));
    if (bytes.empty()) return out;
    wire::flat_message identity(bytes);
    out.members.identity = read_identity(identity.get<wire::EnsembleIdentity>());
    return out;
  }

  wire::flat_message inner(bytes);
  const auto begin = inner.get<wire::BeginMembers>();
  if (begin.hasIdentity()) {
    out.members = list_in(record.zxid, wire::view(begin.getFormer()));
    out.members.identity = read_identity(begin.getIdentity());
    if (out.members.identity.since == 0) out.members.identity.since = record.zxid;
    return out;
  }
  out.end = shared_bytes::copy_of(wire::view(begin.getEnd()));
  const auto next = read_members({record.zxid, out.end});
  if (!next || !next->end.empty())
    throw std::runtime_error("transaction " + std::to_string(record.zxid) +
                             " begins a membership change that is incomplete");
  out.members = zab::between(list_in(record.zxid, wire::view(begin.getFormer())), next->members.members);
  out.members.identity = next->members.identity;
  return out;
}

std::string why_unreadable(const zab::membership& list) { return parse_lines(to_text(list)).error; }

std::string begin_members(const zab::membership& former, const shared_bytes& end) {
  capnp::MallocMessageBuilder message;
  auto out = message.initRoot<wire::BeginMembers>();
  write_list(out, former);
  out.setEnd(wire::as_data(end.view()));
  return std::string(wire::flatten(message).view());
}

std::string founding_result(const zab::membership& list, const zab::ensemble_identity& identity) {
  capnp::MallocMessageBuilder message;
  auto out = message.initRoot<wire::BeginMembers>();
  write_list(out, list);
  write_identity(out.initIdentity(), identity);
  return std::string(wire::flatten(message).view());
}

std::string identity_result(const zab::ensemble_identity& identity) {
  if (identity.id == 0) return {};
  capnp::MallocMessageBuilder message;
  write_identity(message.initRoot<wire::EnsembleIdentity>(), identity);
  return std::string(wire::flatten(message).view());
}

}  // namespace troupe::members
