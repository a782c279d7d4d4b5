#pragma once
/// The one table of operations: what each opcode is, and who does its work. A new operation is an opcode in
/// schema/zookeeper.hpp, a row here (the compiler misses it otherwise), its handler and its test.

#include <cstdint>
#include <string_view>

#include "schema/jute.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::tree {
struct applied_change;
}

namespace troupe::commit {

struct caller;
struct operation;
struct reading;
class overlay;
class transaction_builder;

enum class service : std::uint8_t {
  none,           ///< no request of a client: costs the connection, as in ZooKeeper
  immediate,      ///< ping and auth: answered at once, whatever waits before them
  read,           ///< by the node that was asked, from its own database
  change,         ///< by the leader: a write on one znode
  multi,          ///< by the leader: several of them, or none
  sync,           ///< by the leader
  open_session,   ///< by the leader; what a handshake becomes between nodes
  close_session,  ///< by the leader
  reconfigure,    ///< by the leader: who belongs to the ensemble
  hand_over,      ///< by the leader: who leads
  raise_level,    ///< by the leader: the feature level
  actor_port,     ///< of actor clients (client.capnp); on the ZooKeeper port it is none
};

/// What the audit trail says of an operation.
struct audit_entry {
  std::string_view name = "request";
  bool has_path = false;  ///< its record begins with the path of a znode
};

struct operation_type {
  service by = service::none;
  std::string_view word = "NA";  ///< in the four-letter word `cons`
  audit_entry audit{};
  bool needs_space = false;  ///< refused while the leader's disk is nearly full
  bool in_multi = false;     ///< may stand in a multi (a change) or in a multiRead (a read)

  zk::err (*read)(reading&, jute::reader&) = nullptr;  ///< answers a `read`
  // Of a `change`, alone or in a multi: its record, its checks and effect, its result.
  bool (*decode)(jute::reader&, operation&) = nullptr;
  zk::err (*prepare)(const operation&, const caller&, overlay&, transaction_builder&) = nullptr;
  void (*result)(jute::writer&, const tree::applied_change&) = nullptr;
};

/// The row of `op`; of a number that is no opcode, a row that serves nobody.
operation_type about(zk::op op);

/// It only tests a condition.
constexpr bool is_check(zk::op op) {
  return op == zk::op::check || op == zk::op::check_not_exists || op == zk::op::check_stat;
}

/// Only the leader can do it.
constexpr bool is_for_leader(service by) {
  return by == service::change || by == service::multi || by == service::sync || by == service::close_session ||
         by == service::reconfigure || by == service::hand_over || by == service::raise_level;
}

}  // namespace troupe::commit
