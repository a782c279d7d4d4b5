#include "cluster/commit/prepare_operation.hpp"

#include <cstdio>

#include "cluster/commit/call.hpp"
#include "cluster/commit/connection.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/members/members_record.hpp"
#include "cluster/tree/hold.hpp"
#include "cluster/tree/path.hpp"
#include "schema/expiring.hpp"
#include "schema/parent_acl.hpp"
#include "schema/sequence_counter.hpp"

namespace troupe::commit {

namespace {

using zk::err;

/// CreateMode.
enum create_mode : std::int32_t {
  persistent = 0,
  ephemeral_mode = 1,
  sequential_mode = 2,
  ephemeral_sequential = 3,
  container = 4,
  with_ttl = 5,
  sequential_with_ttl = 6,
};

bool has_ttl(const operation& asked) { return asked.flags == with_ttl || asked.flags == sequential_with_ttl; }

session_id owner_of(const operation& asked, const caller& who) {
  if (creates_ephemeral(asked)) return who.session;
  if (asked.flags == container) return container_owner;
  return has_ttl(asked) ? ttl_owner(asked.ttl_ms) : 0;
}

std::int32_t wrapping_add(std::int32_t a, std::int32_t b) {
  return static_cast<std::int32_t>(static_cast<std::uint32_t>(a) + static_cast<std::uint32_t>(b));
}

/// Everything before the last slash, as ZooKeeper takes it: it may be the parent of a path that is not valid.
std::string_view parent_of(std::string_view path) {
  auto slash = path.rfind('/');
  return slash == 0 ? path.substr(0, 1) : path.substr(0, slash);
}

/// The ACL as transactions carry it, and as the overlay does.
err resolve_acl(const operation& asked, const caller& who, transaction_builder& txn, std::string& canonical,
                tree::acl_ref& list) {
  if (asked.open_acl) return err::ok;
  if (asked.acl.empty()) return err::invalid_acl;
  auto fixed = tree::fix_acl(asked.acl, who.creds, txn.acl_room);
  if (!fixed) return err::invalid_acl;
  canonical = tree::canonical(*fixed);
  if (canonical.size() > txn.acl_room) return err::marshalling_error;
  txn.acl_room -= canonical.size();
  if (!canonical.empty()) list = std::make_shared<const tree::indexed_acl>(std::move(*fixed));
  return err::ok;
}

/// PrepRequestProcessor: `%010d` of the creates under the parent before this one; an overflow prints its sign.
std::string sequential_path(std::string_view prefix, std::int32_t number) {
  char digits[16];
  auto n = std::snprintf(digits, sizeof digits, "%010d", number);
  std::string out;
  out.reserve(prefix.size() + static_cast<std::size_t>(n));
  return out.append(prefix).append(digits, static_cast<std::size_t>(n));
}

bool fits_session(session_id session, std::size_t more, overlay& pending) {
  return pending.ephemeral_bytes(session) + more <= pending.max_ephemeral_bytes;
}

/// What create asks first (validatePathForCreate): a parent is looked for before the path has to be a valid one.
bool has_parent(std::string_view path) { return path.find('/') != path.npos && path.find('\0') == path.npos; }

/// DeleteRequest's own checks (getParentPathAndValidate): looser than those of create.
bool deletable(std::string_view path) {
  return has_parent(path) && path != "/" && path != "/zookeeper" && path != "/zookeeper/quota" &&
         path != "/zookeeper/config";
}

}  // namespace

bool creates_ephemeral(const operation& o) { return o.flags == ephemeral_mode || o.flags == ephemeral_sequential; }

bool creates_container(const operation& o) { return o.flags == container; }

bool creates_sequential(const operation& o) {
  return o.flags == sequential_mode || o.flags == ephemeral_sequential || o.flags == sequential_with_ttl;
}

err prepare_create(const operation& asked, const caller& who, overlay& pending, transaction_builder& txn) {
  if (auto error = check_flags(asked); error != err::ok) return error;
  const bool ephemeral = creates_ephemeral(asked);
  if (ephemeral && who.session == 0) return ephemeral_on_local_session;
  const bool sequential = creates_sequential(asked);
  if (on_reserved_path(asked.path)) return err::bad_arguments;  // a call, where none can be
  if (!has_parent(asked.path)) return err::bad_arguments;
  std::string canonical;
  tree::acl_ref acl;
  const bool inherits_acl = !asked.open_acl && requests_parent_acl(asked.acl);
  if (!inherits_acl)
    if (auto error = resolve_acl(asked, who, txn, canonical, acl); error != err::ok) return error;
  auto parent_path = parent_of(asked.path);
  auto parent = pending.look(parent_path);
  if (!parent.exists) return err::no_node;
  if (!tree::allowed(parent.acl, zk::perm::create, who.creds)) return err::no_auth;
  if (inherits_acl && parent.acl) {
    acl = parent.acl;
    canonical = tree::canonical(*acl);
    if (canonical.size() > txn.acl_room) return err::marshalling_error;
    txn.acl_room -= canonical.size();
  }
  auto path = sequential ? txn.keep(sequential_path(asked.path, parent.creates)) : asked.path;
  if (!tree::valid_path(path) || path == tree::hold_path) return err::bad_arguments;
  if (pending.look(path).exists) return err::node_exists;
  if (parent.ephemeral_owner != 0) return err::no_children_for_ephemerals;
  // This comes after NODEEXISTS, because a client that makes sure of a path creates each ancestor.
  if (inherits_acl && acl && !may_copy_parent_acl(path, *acl)) return err::invalid_acl;
  if (ephemeral && !fits_session(who.session, overlay::ephemeral_cost(path, acl), pending)) return err::quota_exceeded;

  if (pending.enforces_quotas) {
    const tree::quota_use more{1, static_cast<std::int64_t>(asked.data.size())};
    if (!pending.fits_quotas(path, more)) return err::quota_exceeded;
    pending.count_for_quotas(path, more);
  }

  auto owner = owner_of(asked, who);
  auto creates = wrapping_add(parent.creates, 1);
  const auto requested = requested_sequence(path.substr(parent_path.size() + (parent_path == "/" ? 0 : 1)));
  if (requested != 0 && requested > creates && tree::allowed(parent.acl, zk::perm::admin, who.creds))
    creates = requested;
  if (ephemeral) pending.add_ephemeral(who.session, path, acl);
  auto& changed_parent = pending.touch(parent_path);
  changed_parent.creates = creates;
  ++changed_parent.children;
  auto& changed = pending.touch(path);
  changed = {};
  changed.exists = true;
  changed.ephemeral_owner = shown_owner(owner);
  changed.goes_by_itself = expires(owner);
  changed.acl = std::move(acl);
  pending.creates(changed);
  pending.sets_data(changed, txn.changes.size());
  txn.changes.push_back({change_draft::kind::create, asked.op, path, asked.data, std::move(canonical), owner, creates});
  return err::ok;
}

err prepare_delete(const operation& asked, const caller& who, overlay& pending, transaction_builder& txn) {
  if (!deletable(asked.path)) return err::bad_arguments;
  auto parent_path = parent_of(asked.path);
  auto parent = pending.look(parent_path);
  if (!parent.exists) return err::no_node;
  if (!tree::allowed(parent.acl, zk::perm::del, who.creds)) return err::no_auth;
  auto node = pending.look(asked.path);
  if (!node.exists) return err::no_node;
  if (asked.version != -1 && asked.version != node.version) return err::bad_version;
  if (node.children != 0) return err::not_empty;
  const auto data = pending.data_of(asked.path, txn);
  if (pending.enforces_quotas) pending.count_for_quotas(asked.path, {-1, -std::ssize(data)});
  if (node.ephemeral_owner) pending.remove_ephemeral(node.ephemeral_owner, asked.path, node.acl);
  --pending.touch(parent_path).children;
  pending.touch(asked.path) = {};
  txn.changes.push_back({change_draft::kind::del, asked.op, asked.path, {}, {}, 0, 0, node.acl});
  txn.changes.back().deleted_data_bytes = data.size();
  return err::ok;
}

err prepare_delete_container(const operation& o, const caller& who, overlay& pending, transaction_builder& txn) {
  if (auto node = pending.look(o.path); node.exists && !node.goes_by_itself) return err::bad_version;
  return prepare_delete(o, who, pending, txn);
}

err prepare_set_data(const operation& asked, const caller& who, overlay& pending, transaction_builder& txn) {
  if (!tree::valid_path(asked.path)) return err::bad_arguments;
  if (asked.path == members::config_path && tree::allowed(pending.look(asked.path).acl, zk::perm::write, who.creds))
    return err::bad_arguments;  // reconfig is the way: nobody would belong by a text alone
  auto node = pending.look(asked.path);
  if (!node.exists) return err::no_node;
  if (!tree::allowed(node.acl, zk::perm::write, who.creds)) return err::no_auth;
  tree::quota_use more;
  if (pending.enforces_quotas) {
    more.bytes = static_cast<std::int64_t>(asked.data.size()) -
                 static_cast<std::int64_t>(pending.data_of(asked.path, txn).size());
    if (!pending.fits_quotas(asked.path, more)) return err::quota_exceeded;
  }
  if (asked.version != -1 && asked.version != node.version) return err::bad_version;
  if (pending.enforces_quotas) pending.count_for_quotas(asked.path, more);
  auto version = next_version(node.version);
  auto& changed = pending.touch(asked.path);
  changed.version = version;
  pending.sets_data(changed, txn.changes.size());
  txn.changes.push_back({change_draft::kind::set_data, asked.op, asked.path, asked.data, {}, 0, version, node.acl});
  return err::ok;
}

err prepare_set_acl(const operation& asked, const caller& who, overlay& pending, transaction_builder& txn) {
  if (!tree::valid_path(asked.path)) return err::bad_arguments;
  std::string canonical;
  tree::acl_ref acl;
  if (auto error = resolve_acl(asked, who, txn, canonical, acl); error != err::ok) return error;
  auto node = pending.look(asked.path);
  if (!node.exists) return err::no_node;
  if (!tree::allowed(node.acl, zk::perm::admin, who.creds)) return err::no_auth;
  if (asked.version != -1 && asked.version != node.aversion) return err::bad_version;
  if (auto owner = node.ephemeral_owner) {
    auto before = overlay::ephemeral_cost(asked.path, node.acl), after = overlay::ephemeral_cost(asked.path, acl);
    if (after > before && !fits_session(owner, after - before, pending)) return err::quota_exceeded;
    pending.change_ephemeral(owner, asked.path, node.acl, acl);
  }
  auto& changed = pending.touch(asked.path);
  changed.aversion = next_version(node.aversion);
  changed.acl = std::move(acl);
  txn.changes.push_back(
      {change_draft::kind::set_acl, asked.op, asked.path, {}, std::move(canonical), 0, changed.aversion});
  return err::ok;
}

err prepare_check(const operation& asked, const caller& who, overlay& pending, transaction_builder& txn) {
  if (!tree::valid_path(asked.path)) return err::bad_arguments;
  auto node = pending.look(asked.path);
  if (!node.exists) return err::no_node;
  if (!tree::allowed(node.acl, zk::perm::read, who.creds)) return err::no_auth;
  if (asked.version != -1 && asked.version != node.version) return err::bad_version;
  txn.changes.push_back({change_draft::kind::check, asked.op, asked.path, {}, {}, 0, 0});
  return err::ok;
}

std::int32_t next_version(std::int32_t version) {
  auto next = wrapping_add(version, 1);
  return next == -1 ? 0 : next;
}

err check_flags(const operation& asked) {
  if (asked.flags < persistent || asked.flags > sequential_with_ttl) return err::bad_arguments;
  const bool good = has_ttl(asked) ? asked.ttl_ms > 0 && asked.ttl_ms <= max_ttl_ms : asked.ttl_ms < 0;
  return good ? err::ok : err::bad_arguments;
}

}  // namespace troupe::commit
