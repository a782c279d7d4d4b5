#include "migration/mirror/parent_acls.hpp"

#include <algorithm>
#include <map>

#include "cluster/tree/path.hpp"
#include "schema/parent_acl.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::mirror {

namespace {

/// A request that ZooKeeper's leader finds too large would cost the whole connection. It tolerates twice this beyond its limit.
constexpr std::size_t max_extra_bytes = 512;

bool is_create(const commit::operation& part) { return part.op == zk::op::create || part.op == zk::op::create2; }

/// ZooKeeper refuses a path without a parent by itself.
bool copies_parent_acl(const commit::operation& part) {
  return is_create(part) && requests_parent_acl(part.acl) && part.path.starts_with('/');
}

std::string encoded_acl(const zk::acl_list& acl) {
  std::string bytes;
  jute::writer out(bytes);
  const zk::acl_list open{{zk::perm::all, {"world", "anyone"}}};
  zk::write(out, acl.empty() ? open : acl);
  return bytes;
}

}  // namespace

bool parent_acls::needs_sync(std::span<const commit::operation> parts) const {
  return std::ranges::any_of(parts, [this](const commit::operation& part) {
    return copies_parent_acl(part) && (covered_ == 0 || changed_.contains(tree::parent_of(part.path)));
  });
}

void parent_acls::on_sync_sent(std::size_t waiting) {
  covered_ = waiting;
  changed_.clear();
}

void parent_acls::on_request_sent(std::span<const commit::operation> parts) {
  if (covered_ == 0) return;
  if (--covered_ == 0) return changed_.clear();
  for (const auto& part : parts)
    if (is_create(part) || part.op == zk::op::del || part.op == zk::op::set_acl) changed_.emplace(part.path);
}

parent_acls::rewritten parent_acls::rewrite(std::string_view body, std::span<const commit::operation> parts,
                                            const tree::database& db) {
  if (std::ranges::none_of(parts, copies_parent_acl)) return {};
  const auto max_bytes = std::max<std::size_t>(zk::max_frame, body.size() + max_extra_bytes);
  const auto marker_bytes = encoded_acl(parent_acl_request()).size();
  std::map<std::string_view, zk::acl_list> created;  // by the earlier parts of a multi, with their ACLs
  std::string out;
  std::size_t copied = 0;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto& part = parts[i];
    if (!copies_parent_acl(part)) {
      if (is_create(part)) created[part.path] = part.acl;
      continue;
    }
    zk::acl_list acl;
    if (const auto earlier = created.find(tree::parent_of(part.path)); earlier != created.end()) {
      acl = earlier->second;
    } else if (const auto* parent = db.find(tree::parent_of(part.path))) {
      if (const auto stored = db.acl_of(*parent)) acl = *stored;
    } else {
      return {zk::err::no_node, i};
    }
    if (!may_copy_parent_acl(part.path, acl))
      return {db.find(part.path) != nullptr ? zk::err::node_exists : zk::err::invalid_acl, i};
    // The record of a create has the path, the length of the data, the data and then the ACL.
    const auto acl_at = static_cast<std::size_t>(part.path.data() - body.data()) + part.path.size() +
                        sizeof(std::int32_t) + part.data.size();
    out.append(body.substr(copied, acl_at - copied)).append(encoded_acl(acl));
    copied = acl_at + marker_bytes;
    if (out.size() + body.size() - copied > max_bytes) return {zk::err::marshalling_error, i};
    created[part.path] = std::move(acl);
  }
  out.append(body.substr(copied));
  return {.body = std::move(out)};
}

}  // namespace troupe::mirror
