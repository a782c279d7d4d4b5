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

void set_text(wire::Change::Builder to, std::string_view path) {
  auto text = to.initPath(static_cast<unsigned>(path.size()));
  std::memcpy(text.begin(), path.data(), path.size());
}

void fill(wire::Change::Builder to, const change_draft& draft) {
  using kind = change_draft::kind;
  to.setOp(static_cast<std::int32_t>(draft.op));
  if (!draft.path.empty()) set_text(to, draft.path);
  if (draft.acl_before) to.setAclBefore(as_data(tree::canonical(*draft.acl_before)));
  switch (draft.what) {
    case kind::check:
      to.setCheck();
      break;
    case kind::create: {
      auto fields = to.initCreate();
      if (draft.data.data()) fields.setData(as_data(draft.data));  // null stays null, as in ZooKeeper
      fields.setAcl(as_data(draft.acl));
      fields.setEphemeralOwner(draft.session);
      fields.setParentCreates(draft.number);
      break;
    }
    case kind::del:
      to.setDelete();
      break;
    case kind::set_data: {
      auto fields = to.initSetData();
      if (draft.data.data()) fields.setData(as_data(draft.data));
      fields.setVersion(draft.number);
      break;
    }
    case kind::set_acl: {
      auto fields = to.initSetAcl();
      fields.setAcl(as_data(draft.acl));
      fields.setVersion(draft.number);
      break;
    }
    case kind::open_session: {
      auto fields = to.initOpenSession();
      fields.setSession(draft.session);
      fields.setTimeoutMs(draft.number);
      if (!draft.data.empty()) fields.setSecret(as_data(draft.data));
      break;
    }
    case kind::close_session:
      to.setCloseSession(draft.session);
      to.setLeavesOrphans(draft.leaves_orphans);
      break;
    case kind::raise_level:
      to.setRaiseLevel(static_cast<level_t>(draft.number));
      break;
  }
}

}  // namespace

/// A leader has raised the level to `base_level` before it prepares any change.
level_t level_of(const change_draft& change) {
  const bool has_secret = change.what == change_draft::kind::open_session && !change.data.empty();
  return has_secret ? level_since("OpenSession.secret") : first_level;
}

transaction_builder::transaction_builder(std::size_t max_acl_bytes)
    : acl_room(max_acl_bytes), max_acl_bytes_(max_acl_bytes), scratch_(scratch_words) {}

std::size_t transaction_builder::acl_before_bytes(std::size_t most) const {
  std::size_t n = 0;
  for (auto change = changes.begin(); change != changes.end() && n <= most; ++change)
    n += tree::canonical_size(change->acl_before);
  return n;
}

level_t transaction_builder::level() const {
  auto most = first_level;
  for (auto& change : changes) most = std::max(most, level_of(change));
  return most;
}

shared_bytes transaction_builder::build(session_id session, std::int64_t time_ms, node_id origin,
                                        std::uint64_t request_id, epoch_id epoch, zxid_t previous) {
  // Its destructor zeroes what it used of the scratch.
  capnp::MallocMessageBuilder message(kj::arrayPtr(reinterpret_cast<capnp::word*>(scratch_.data()), scratch_.size()));
  auto txn = message.initRoot<wire::Transaction>();
  txn.setSession(session);
  txn.setTimeMs(time_ms);
  txn.setOriginNode(origin);
  txn.setRequestId(request_id);
  txn.setEpochId(epoch);
  txn.setPreviousZxid(previous);
  txn.setCall(call);
  if (call != 0) txn.setCallOp(static_cast<std::int32_t>(call_op));
  auto list = txn.initChanges(static_cast<unsigned>(changes.size()));
  for (unsigned i = 0; i < changes.size(); ++i) fill(list[i], changes[i]);
  if (!result.empty()) txn.setResult(as_data(result));
  return wire::flatten(message);
}

shared_bytes placed_in_epoch(const shared_bytes& transaction, epoch_id epoch, zxid_t previous) {
  if (epoch == 0 && previous == 0) return transaction;
  wire::flat_message original(transaction);
  capnp::MallocMessageBuilder copy(static_cast<unsigned>(transaction.size() / sizeof(capnp::word)));
  copy.setRoot(original.get<wire::Transaction>());
  auto root = copy.getRoot<wire::Transaction>();
  root.setEpochId(epoch);
  root.setPreviousZxid(previous);
  return wire::flatten(copy);
}

}  // namespace troupe::commit
