/// The leader's side of `troupe migrate back`: the transactions that begin, cancel and release the hold (cluster/tree/hold.hpp).

#include "cluster/commit/preparation.hpp"
#include "cluster/commit/way_back_order.hpp"
#include "cluster/members/members_record.hpp"
#include "cluster/tree/path.hpp"

namespace troupe::commit {

bool preparation::passes_hold(const request_view& request) {
  const bool reattaches = request.op == zk::op::create_session && request.body.ends_with('\1');
  return reattaches || request.op == zk::op::sync || request.op == zk::op::hand_over;
}

void preparation::change_hold(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  using kind = way_back_order::kind;
  const auto ignore = [&] { answer(request, zk::err::ok, out); };
  const auto order = decode_way_back_order(request.body);
  if (!order) return ignore();
  auto held = is_held_ ? tree::parse_hold(pending_.data_of(tree::hold_path, txn_)) : std::nullopt;
  const auto stat = held ? pending_.stat_of(tree::hold_path, txn_) : zk::stat{};
  if (held && held->has_returned) return ignore();
  if (order->what == kind::release) {
    if (!held || stat.czxid != order->zxid) return ignore();
    held->has_returned = true;
    pending_.begin();
    write_hold(tree::hold_data(*held));
    return propose({}, now_ms, false, out);
  }
  const auto data = tree::hold_data({.run = order->run, .servers = order->servers});
  const bool holds = order->what == kind::hold && tree::parse_hold(data) && (!held || held->run != order->run);
  const bool cancels = order->what == kind::cancel && held && stat.mzxid == order->zxid;
  // A membership change writes /zookeeper/config too.
  if ((!holds && !cancels) || ensemble.changing || !ensemble.members.former.empty()) return ignore();
  pending_.begin();
  if (holds)
    write_hold(data);
  else
    drop(std::string(tree::hold_path), zk::op::del);
  // This fires Curator's watch, because the list that clients see has changed (pipeline/replica.hpp).
  const auto members = pending_.data_of(members::config_path, txn_);
  set_own_znode(members::config_path, members.data() != nullptr ? txn_.keep(std::string(members)) : members);
  is_held_ = holds;
  propose({}, now_ms, false, out);
}

void preparation::write_hold(std::string data) {
  const auto kept = txn_.keep(std::move(data));
  if (pending_.look(tree::hold_path).exists) return set_own_znode(tree::hold_path, kept);
  create_own_znode(tree::hold_path, kept, {});
}

void preparation::create_own_znode(std::string_view path, std::string_view data, zk::acl_list acl) {
  auto& parent = pending_.touch(tree::parent_of(path));
  parent.creates = static_cast<std::int32_t>(static_cast<std::uint32_t>(parent.creates) + 1);
  ++parent.children;
  const auto creates = parent.creates;
  auto canonical = acl.empty() ? std::string() : tree::canonical(acl);
  auto& node = pending_.touch(path);
  node = {};
  node.exists = true;
  if (!acl.empty()) node.acl = std::make_shared<const tree::indexed_acl>(std::move(acl));
  pending_.creates(node);
  pending_.sets_data(node, txn_.changes.size());
  txn_.changes.push_back({change_draft::kind::create, zk::op::create, path, data, std::move(canonical), 0, creates});
}

void preparation::set_own_znode(std::string_view path, std::string_view data) {
  auto& node = pending_.touch(path);
  node.version = tree::next_version(node.version);
  pending_.sets_data(node, txn_.changes.size());
  txn_.changes.push_back({change_draft::kind::set_data, zk::op::set_data, path, data, {}, 0, node.version, node.acl});
}

}  // namespace troupe::commit
