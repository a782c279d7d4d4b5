#pragma once
/// Reads the lines of actors/zkclient/znode_line.hpp, and describes their parts for people.

#include <optional>
#include <string>
#include <string_view>

#include "actors/operations/data/earlier_subtree.hpp"
#include "actors/zkclient/znode_line.hpp"
#include "cluster/tree/database.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::tools {

using subtrees::line_of;
using zkclient::json_of;
using zkclient::without_open_acl;
using zkclient::znode_line;

/// Throws std::runtime_error with what is wrong.
znode_line parse_znode(std::string_view json);

/// "digest:ann:...:cdrwa", several with commas between them.
std::string acl_text(const zk::acl_list&);
/// "persistent", "container" or "ttl 5000 ms".
std::string expiry_text(session_id expiry);
/// For people: text in quotes, cut short; the size of what is no text.
std::string preview(const std::optional<std::string>& data);

}  // namespace troupe::tools
