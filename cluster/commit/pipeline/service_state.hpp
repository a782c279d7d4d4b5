#pragma once
/// Whether and how the node serves clients. Only `failover` changes it; the other parts hold a const reference.

#include "cluster/commit/requests.hpp"

namespace troupe::commit {

struct service_state {
  role current_role = role::looking;
  bool awaits_leader = false;  ///< the leader is gone; clients stay connected, and their requests wait for the next
  bool read_only = false;      ///< there is no leader, and read-only clients are served
  bool mirrors = false;        ///< the leader is ZooKeeper's

  bool leads() const { return current_role == role::leading; }
};

}  // namespace troupe::commit
