#pragma once
/// What a reconfig asks for, by ZooKeeper's rules; where Troupe is stricter, the text says why.

#include <string>
#include <vector>

#include "cluster/members/membership.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::members {

/// ReconfigRequest. Either `members`, or one of the others or both.
struct change_request {
  std::string joining;  ///< lines server.N=..., also of members that get another address or role
  std::string leaving;  ///< ids, with commas
  std::string members;  ///< lines of all who shall belong
};

struct change {
  std::vector<zab::member> members;
  zk::err error = zk::err::ok;
  std::string why{};  ///< of the error, and what to do
};

/// Who belongs after it. Nobody is asked whether he is there.
change changed(const zab::membership& now, const change_request&);

/// Whether those who vote from then on could decide: `in_step` are the nodes that have everything, the leader among them.
change checked(const zab::membership& now, change, const std::vector<node_id>& in_step);

}  // namespace troupe::members
