#include "cluster/commit/clickhouse/writes.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "base/assertion.hpp"
#include "cluster/commit/results.hpp"
#include "cluster/tree/path.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::commit {

namespace {

using zk::err;

err succeed_unchanged(const operation& asked, transaction_builder& txn) {
  txn.changes.push_back({change_draft::kind::check, asked.op, asked.path, {}, {}, 0, 0});
  return err::ok;
}

/// No client can have seen a zxid or time that is still undecided, so only the wildcard matches it.
bool stat_matches(const zk::stat& wanted, const zk::stat& found) {
  static_assert(overlay::undecided == -1);
  const auto same = [&](auto zk::stat::*field) { return wanted.*field == -1 || wanted.*field == found.*field; };
  using stat = zk::stat;
  return same(&stat::czxid) && same(&stat::mzxid) && same(&stat::ctime) && same(&stat::mtime) && same(&stat::version) &&
         same(&stat::cversion) && same(&stat::aversion) && same(&stat::ephemeral_owner) && same(&stat::data_length) &&
         same(&stat::num_children) && same(&stat::pzxid);
}

/// The caller has checked everything that a delete checks.
void remove_checked(std::string_view path, zk::op op, const caller& who, overlay& pending, transaction_builder& txn) {
  operation removal;
  removal.op = op;
  removal.path = path;
  const auto error = prepare_delete(removal, who, pending, txn);
  zab::assert_that(error == err::ok, "a znode of a checked subtree can be deleted",
                   {{"error", static_cast<std::int64_t>(error)}});
}

}  // namespace

bool decode_remove_recursive(jute::reader& in, operation& asked) {
  if (!decode_path(in, asked)) return false;
  asked.limit = static_cast<std::uint32_t>(in.i32());
  return in.ok();
}

bool decode_check_stat(jute::reader& in, operation& asked) {
  if (!decode_path_and_version(in, asked)) return false;
  asked.stat = in.rest();
  zk::read_stat(in);
  return in.ok();
}

err prepare_check_not_exists(const operation& asked, const caller& who, overlay& pending, transaction_builder& txn) {
  if (!tree::valid_path(asked.path)) return err::bad_arguments;
  if (const auto node = pending.look(asked.path); node.exists) {
    if (!tree::allowed(node.acl, zk::perm::read, who.creds)) return err::no_auth;
    if (asked.version == -1 || asked.version == node.version) return err::node_exists;
  }
  return succeed_unchanged(asked, txn);
}

err prepare_check_stat(const operation& asked, const caller& who, overlay& pending, transaction_builder& txn) {
  if (const auto error = prepare_check(asked, who, pending, txn); error != err::ok) return error;
  jute::reader wanted(asked.stat);
  if (stat_matches(zk::read_stat(wanted), pending.stat_of(asked.path, txn))) return err::ok;
  txn.changes.pop_back();
  return err::bad_version;
}

err prepare_create_if_not_exists(const operation& asked, const caller& who, overlay& pending,
                                 transaction_builder& txn) {
  if (creates_sequential(asked)) return err::bad_arguments;
  const auto error = prepare_create(asked, who, pending, txn);
  return error == err::node_exists ? succeed_unchanged(asked, txn) : error;
}

err prepare_try_remove(const operation& asked, const caller& who, overlay& pending, transaction_builder& txn) {
  const auto error = prepare_delete(asked, who, pending, txn);
  const bool stays = error == err::no_node || error == err::bad_version || error == err::not_empty;
  return stays ? succeed_unchanged(asked, txn) : error;
}

err prepare_remove_recursive(const operation& asked, const caller& who, overlay& pending, transaction_builder& txn) {
  const auto may_delete = [&](std::string_view path) {
    return tree::allowed(pending.look(path).acl, zk::perm::del, who.creds);
  };
  if (!may_delete(asked.path)) return err::no_auth;
  if (asked.limit == 0 && pending.look(asked.path).exists) return err::not_empty;
  // This checks the path and the parent's ACL, and is all that a znode without children needs.
  const auto error = prepare_delete(asked, who, pending, txn);
  if (error == err::no_node) return succeed_unchanged(asked, txn);
  if (error != err::not_empty) return error;

  auto below = pending.descendants_of(asked.path, txn.removal_room);
  if (!below || below->size() >= asked.limit) return err::not_empty;
  if (!std::all_of(below->begin(), below->end(), may_delete)) return err::no_auth;
  for (auto& path : *below) remove_checked(txn.keep(std::move(path)), without_result, who, pending, txn);
  remove_checked(asked.path, asked.op, who, pending, txn);
  return err::ok;
}

}  // namespace troupe::commit
