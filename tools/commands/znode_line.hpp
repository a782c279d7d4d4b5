#pragma once
/// A znode as one line of JSON, for people, scripts and version control:
///
///     {"path":"/a","data":"text","acl":[{"scheme":"digest","id":"ann:...","perms":"cdrwa"}]}
///
/// Data that are no UTF-8 stand as "base64"; a znode without data has "data":null. Without "acl" it is open to all.
/// A container has "container":true, a znode with a time to live "ttl" in milliseconds. "sequence" is the number of the next
/// sequential child.

#include <optional>
#include <string>
#include <string_view>

#include "cluster/tree/database.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::tools {

struct znode_line {
  std::string path;
  std::optional<std::string> data;
  zk::acl_list acl;       ///< empty: open to all
  session_id expiry = 0;  ///< a mark of schema/expiring.hpp. 0: it stays, or it was read by a client, who can't tell
  std::int32_t sequence = 0;  ///< the number of its next sequential child; 0: not stated
  bool operator==(const znode_line&) const = default;
};

/// Without a newline. With `stat`, what is known of the znode stands behind it; `parse_znode` passes over that.
std::string json_of(const znode_line&, const zk::stat* stat = nullptr);
/// Throws std::runtime_error with what is wrong.
znode_line parse_znode(std::string_view json);

znode_line line_of(const tree::database&, const std::string& path, const tree::znode&);
/// The open list becomes empty.
zk::acl_list without_open_acl(zk::acl_list);

/// "digest:ann:...:cdrwa", several with commas between them.
std::string acl_text(const zk::acl_list&);
/// "persistent", "container" or "ttl 5000 ms".
std::string expiry_text(session_id expiry);
/// For people: text in quotes, cut short; the size of what is no text.
std::string preview(const std::optional<std::string>& data);

}  // namespace troupe::tools
