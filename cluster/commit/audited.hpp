#pragma once
/// What an audit trail tells of: who wanted what, and what came of it. Identities and ACLs stand here whole: whoever writes them down
/// leaves out what was made of passwords.

#include <memory>
#include <string>
#include <string_view>

#include "cluster/tree/acl.hpp"
#include "schema/ids.hpp"
#include "schema/zookeeper.hpp"

namespace troupe {

struct audited {
  std::string_view operation;  ///< ZooKeeper's name for it; of static life
  session_id session = 0;      ///< 0: there is none yet
  std::shared_ptr<const tree::credentials> who{};
  std::string path{};             ///< of the znode
  std::string_view znode_type{};  ///< of one that is created
  zk::acl_list acl{};             ///< that is set
  std::string scheme{};           ///< of a sign-in
  zk::err error = zk::err::ok;
  std::string why{};  ///< the error, where there is no code for it
};

}  // namespace troupe
