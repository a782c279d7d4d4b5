#include "cluster/commit/operation_table.hpp"

#include "cluster/commit/clickhouse/features.hpp"
#include "cluster/commit/clickhouse/lists.hpp"
#include "cluster/commit/clickhouse/writes.hpp"
#include "cluster/commit/operation.hpp"
#include "cluster/commit/prepare_operation.hpp"
#include "cluster/commit/reads/reads.hpp"
#include "cluster/commit/reads/set_watches.hpp"
#include "cluster/commit/reads/watching.hpp"
#include "cluster/commit/results.hpp"

namespace troupe::commit {

namespace {

constexpr bool needs_space = true;
constexpr bool in_multi = true;

constexpr operation_type change_of_znode(std::string_view word, std::string_view name, bool takes_space,
                                         bool may_be_in_multi, decltype(operation_type::decode) decode,
                                         decltype(operation_type::prepare) prepare,
                                         decltype(operation_type::result) result) {
  return {service::change, word, {name, true}, takes_space, may_be_in_multi, nullptr, decode, prepare, result};
}

constexpr operation_type check_of_znode(decltype(operation_type::decode) decode,
                                        decltype(operation_type::prepare) prepare) {
  return {service::change, "CHEC", {}, !needs_space, in_multi, nullptr, decode, prepare, write_nothing};
}

constexpr operation_type read_of_znode(std::string_view word, std::string_view name, bool may_be_in_multi,
                                       decltype(operation_type::read) read) {
  return {.by = service::read, .word = word, .audit = {name, true}, .in_multi = may_be_in_multi, .read = read};
}

}  // namespace

// The words are those of ZooKeeper's FinalRequestProcessor. No default: the compiler is to say which row is missing.
operation_type about(zk::op op) {
  using by = service;
  switch (op) {
    case zk::op::create:
      return change_of_znode("CREA", "create", needs_space, in_multi, decode_create, prepare_create, write_path);
    case zk::op::create2:
      return change_of_znode("CREA", "create", needs_space, in_multi, decode_create, prepare_create,
                             write_path_and_stat);
    case zk::op::create_container:  // alone it comes here as create2, as which it is answered, too
      return change_of_znode("CREA", "create", needs_space, in_multi, decode_create_container, prepare_create, nullptr);
    case zk::op::create_ttl:
      return change_of_znode("CREA", "create", needs_space, in_multi, decode_create_ttl, prepare_create,
                             write_path_and_stat);
    case zk::op::del:
      return change_of_znode("DELE", "delete", !needs_space, in_multi, decode_delete, prepare_delete, write_nothing);
    case zk::op::delete_container:
      return change_of_znode("DELE", "delete", !needs_space, !in_multi, decode_path, prepare_delete_container,
                             write_nothing);
    case zk::op::set_data:
      return change_of_znode("SETD", "setData", needs_space, in_multi, decode_set_data, prepare_set_data, write_stat);
    case zk::op::set_acl:
      return change_of_znode("SETA", "setAcl", needs_space, !in_multi, decode_set_acl, prepare_set_acl, write_stat);
    case zk::op::check:  // alone it is no request (ZOOKEEPER-2623)
      return {by::none, "CHEC", {}, !needs_space, in_multi, {}, decode_path_and_version, prepare_check, write_nothing};
    case zk::op::multi:
      return {by::multi, "MULT", {"multiOperation"}};  // It needs space if one of its operations does.
    case zk::op::sync:
      return {by::sync, "SYNC"};

    case zk::op::exists:
      return read_of_znode("EXIS", "exists", in_multi, read_exists);
    case zk::op::get_data:
      return read_of_znode("GETD", "getData", in_multi, read_data);
    case zk::op::get_acl:
      return read_of_znode("GETA", "getAcl", !in_multi, read_acl);
    case zk::op::get_children:
      return read_of_znode("GETC", "getChildren", in_multi, read_children);
    case zk::op::get_children2:
      return read_of_znode("GETC", "getChildren", in_multi, read_children_and_stat);
    case zk::op::get_all_children_number:
      return read_of_znode("GETACN", "getAllChildrenNumber", !in_multi, count_descendants);
    case zk::op::get_ephemerals:
      return {.by = by::read, .word = "GETE", .read = read_ephemerals};
    case zk::op::who_am_i:
      return {.by = by::read, .word = "HOMI", .read = who_am_i};
    case zk::op::multi_read:
      return {.by = by::read, .word = "MLTR", .read = multi_read};
    case zk::op::set_watches:
      return {.by = by::read, .word = "SETW", .read = set_watches};
    case zk::op::set_watches2:
      return {.by = by::read, .word = "SETW", .read = set_watches2};
    case zk::op::add_watch:
      return read_of_znode("ADDW", "addWatch", !in_multi, add_watch);
    case zk::op::check_watches:
      return {.by = by::read, .word = "CHKW", .read = check_watches};
    case zk::op::remove_watches:
      return {.by = by::read, .word = "REMW", .read = remove_watches};

    case zk::op::filtered_list:
      return read_of_znode("GETC", "getChildren", in_multi, read_filtered_list);
    case zk::op::list_with_stat_and_data:
      return read_of_znode("GETC", "getChildren", in_multi, read_list_with_stat_and_data);
    case zk::op::list_recursive:
      return read_of_znode("GETC", "listRecursive", in_multi, read_list_recursive);
    case zk::op::check_not_exists:
      return check_of_znode(decode_path_and_version, prepare_check_not_exists);
    case zk::op::check_stat:
      return check_of_znode(decode_check_stat, prepare_check_stat);
    case zk::op::create_if_not_exists:
      return change_of_znode("CREA", "createIfNotExists", needs_space, in_multi, decode_create,
                             prepare_create_if_not_exists, write_path);
    case zk::op::remove_recursive:
      return change_of_znode("DELE", "removeRecursive", !needs_space, in_multi, decode_remove_recursive,
                             prepare_remove_recursive, write_nothing);
    case zk::op::try_remove:
      return change_of_znode("DELE", "tryRemove", !needs_space, in_multi, decode_delete, prepare_try_remove,
                             write_nothing);

    case zk::op::reconfig:
      return {by::reconfigure, "RECO", {"reconfig"}, needs_space};
    case zk::op::hand_over:
      return {by::hand_over, "LEAD", {"lead"}};
    case zk::op::raise_level:
      return {by::raise_level, "LEVL", {"raiseFeatureLevel"}};

    case zk::op::ping:
      return {by::immediate, "PING"};
    case zk::op::auth:
      return {by::immediate};
    case zk::op::create_session:
      return {by::open_session, "SESS"};
    case zk::op::close_session:
      return {by::close_session, "CLOS"};

    case zk::op::call:
      return {.by = by::actor_port, .audit = {"call"}};
    case zk::op::subscribe:
    case zk::op::unsubscribe:
    case zk::op::ask:
    case zk::op::settle:
      return {by::actor_port};

    case zk::op::notification:  // the number of a connection's last operation before its first one
      return {by::none, "SESS"};
    case zk::op::sasl:
    case zk::op::error:
      return {};
  }
  return {};
}

zk::err prepare_operation(const operation& o, const caller& who, overlay& pending, transaction_builder& txn) {
  if (pending.reserves_keeper_paths && is_keeper_path(o.path) && !is_check(o.op)) return zk::err::bad_arguments;
  auto prepare = about(o.op).prepare;
  return prepare ? prepare(o, who, pending, txn) : zk::err::unimplemented;
}

}  // namespace troupe::commit
