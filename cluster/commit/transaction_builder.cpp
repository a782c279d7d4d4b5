#include "cluster/commit/transaction_builder.hpp"

#include <algorithm>
#include <cstring>

#include "schema/expiring.hpp"
#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"

namespace troupe::commit {

namespace {

/// 16 KiB: nearly every transaction fits, and so needs no allocation but that of its result.
constexpr std::size_t scratch_words = 2048;

using wire::as_data;

void set_text(wire::Change::Builder c, std::string_view path) {
  auto t = c.initPath(static_cast<unsigned>(path.size()));
  std::memcpy(t.begin(), path.data(), path.size());
}

void fill(wire::Change::Builder c, const change_draft& d) {
  using kind = change_draft::kind;
  c.setOp(static_cast<std::int32_t>(d.op));
  if (!d.path.empty()) set_text(c, d.path);
  if (d.acl_before) c.setAclBefore(as_data(tree::canonical(*d.acl_before)));
  switch (d.what) {
    case kind::check:
      c.setCheck();
      break;
    case kind::create: {
      auto n = c.initCreate();
      if (d.data.data()) n.setData(as_data(d.data));  // null stays null, as in ZooKeeper
      n.setAcl(as_data(d.acl)), n.setEphemeralOwner(d.session), n.setParentCreates(d.number);
      break;
    }
    case kind::del:
      c.setDelete();
      break;
    case kind::set_data: {
      auto n = c.initSetData();
      if (d.data.data()) n.setData(as_data(d.data));
      n.setVersion(d.number);
      break;
    }
    case kind::set_acl: {
      auto n = c.initSetAcl();
      n.setAcl(as_data(d.acl)), n.setVersion(d.number);
      break;
    }
    case kind::open_session: {
      auto n = c.initOpenSession();
      n.setSession(d.session), n.setTimeoutMs(d.number);
      break;
    }
    case kind::close_session:
      c.setCloseSession(d.session);
      c.setLeavesOrphans(d.leaves_orphans);
      break;
    case kind::raise_level:
      c.setRaiseLevel(static_cast<level_t>(d.number));
      break;
  }
}

}  // namespace

level_t level_of(const change_draft& d) {
  if (d.op == zk::op::reconfig) return level_since("Change.op: reconfig");
  if (d.what == change_draft::kind::raise_level) return level_since("Change.raiseLevel");
  if (d.what == change_draft::kind::create && d.session == container_owner)
    return level_since("Create.ephemeralOwner: container");
  if (d.what == change_draft::kind::create && is_ttl_owner(d.session)) return level_since("Create.ephemeralOwner: ttl");
  if (d.leaves_orphans) return level_since("Change.leavesOrphans");
  return first_level;
}

transaction_builder::transaction_builder(std::size_t max_acl_bytes)
    : acl_room(max_acl_bytes), max_acl_bytes_(max_acl_bytes), scratch_(scratch_words) {}

std::size_t transaction_builder::acl_before_bytes(std::size_t most) const {
  std::size_t n = 0;
  for (auto c = changes.begin(); c != changes.end() && n <= most; ++c) n += tree::canonical_size(c->acl_before);
  return n;
}

level_t transaction_builder::level() const {
  auto most = first_level;
  for (auto& c : changes) most = std::max(most, level_of(c));
  return most;
}

shared_bytes transaction_builder::build(session_id session, std::int64_t time_ms, node_id origin,
                                        std::uint64_t request_id) {
  // Its destructor zeroes what it used of the scratch.
  capnp::MallocMessageBuilder m(kj::arrayPtr(reinterpret_cast<capnp::word*>(scratch_.data()), scratch_.size()));
  auto t = m.initRoot<wire::Transaction>();
  t.setSession(session), t.setTimeMs(time_ms), t.setOriginNode(origin), t.setRequestId(request_id);
  auto list = t.initChanges(static_cast<unsigned>(changes.size()));
  for (unsigned i = 0; i < changes.size(); ++i) fill(list[i], changes[i]);
  if (!result.empty()) t.setResult(as_data(result));
  return wire::flatten(m);
}

}  // namespace troupe::commit
