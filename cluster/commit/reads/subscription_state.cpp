#include "cluster/commit/reads/subscription_state.hpp"

#include <algorithm>
#include <utility>

#include "schema/client.capnp.h"
#include "schema/flat_message.hpp"

namespace troupe::commit {

namespace {

constexpr std::size_t bytes_of_a_znode = 64;  ///< beside its path and data

/// Like getChildren, the children of a znode need READ on that znode.
tree::copy_extent extent_of(const subscription& subject, std::shared_ptr<const tree::credentials> creds) {
  const auto includes_children = [scope = subject.scope, top_size = subject.path.size(), creds = std::move(creds)](
                                     std::string_view path, const tree::acl_ref& acl) {
    const bool is_in_scope =
        scope == subscription_scope::subtree || (scope == subscription_scope::children && path.size() == top_size);
    return is_in_scope && tree::allowed(acl, zk::perm::read, *creds);
  };
  return {subject.with_data, includes_children};
}

void fill(wire::StateItem::Builder to, const tree::copied_znode& znode, bool with_data) {
  wire::set_text(to.initPath(static_cast<unsigned>(znode.path.size())), znode.path);
  if (with_data) to.setData(wire::as_data(znode.data));
  to.setCzxid(znode.stat.czxid);
  to.setMzxid(znode.stat.mzxid);
  to.setVersion(znode.stat.version);
  to.setEphemeralOwner(znode.stat.ephemeral_owner);
}

}  // namespace

subscription_state::subscription_state(const tree::database& db, const std::shared_ptr<const tree::credentials>& creds,
                                       subscription subject, bool too_old, std::size_t limit_bytes)
    : creds_(creds),
      subject_(std::move(subject)),
      is_too_old_(too_old),
      limit_bytes_(std::min(max_state_bytes, limit_bytes)),
      copy_(db, subject_.path, limit_bytes_, extent_of(subject_, creds)) {}

void subscription_state::advance(const tree::database& db, std::uint64_t work) {
  for (auto& znode : copy_.take(db, work)) add(std::move(znode));
}

void subscription_state::add(tree::copied_znode znode) {
  if (subject_.scope == subscription_scope::children && znode.path == subject_.path) return;
  const bool may_read = tree::allowed(znode.acl, zk::perm::read, *creds_);
  const auto bytes = bytes_of_a_znode + znode.path.size() + (may_read ? znode.data.size() : 0);
  bytes_ += bytes;
  if (!may_read || is_too_large()) return;
  if (next_part_bytes_ >= state_part_bytes) end_part(false);
  next_part_bytes_ += bytes;
  next_part_.push_back(std::move(znode));
}

void subscription_state::end_part(bool is_last) {
  capnp::MallocMessageBuilder message(static_cast<unsigned>(next_part_bytes_ / 8 + 64));
  auto notification = message.initRoot<wire::Notification>();
  notification.setSubscription(subject_.number);
  notification.setZxid(zxid());
  auto part = notification.initState();
  part.setFirst(parts_.empty());
  part.setLast(is_last);
  part.setTooOld(is_too_old_ && parts_.empty());
  auto nodes = part.initNodes(static_cast<unsigned>(next_part_.size()));
  for (unsigned i = 0; i < nodes.size(); ++i) fill(nodes[i], next_part_[i], subject_.with_data);
  parts_.push_back(wire::flatten(message));
  next_part_.clear();
  next_part_bytes_ = 0;
}

std::vector<shared_bytes> subscription_state::take_parts() {
  end_part(true);
  return std::move(parts_);
}

shared_bytes ended_notification(const subscription& s, zxid_t zxid, std::string_view why) {
  capnp::MallocMessageBuilder m;
  auto n = m.initRoot<wire::Notification>();
  n.setSubscription(s.number);
  n.setZxid(zxid);
  wire::set_text(n.initEnded(static_cast<unsigned>(why.size())), why);
  return wire::flatten(m);
}

}  // namespace troupe::commit
