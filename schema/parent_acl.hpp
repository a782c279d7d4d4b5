#pragma once
/// How a create asks for a copy of the parent's ACL: its ACL has the single entry "troupe:parent", whose permissions are ignored.
/// A client cannot make the copy itself, because getACL masks digests, and the extra read would reorder its requests.
///
/// Transactions state the resulting ACL, so nodes of every feature level apply them. A mirror puts the copy into the request
/// (migration/mirror/parent_acls.hpp). Other servers answer INVALIDACL.

#include <algorithm>
#include <string_view>

#include "schema/zookeeper.hpp"

namespace troupe {

inline zk::acl_list parent_acl_request() { return {{zk::perm::all, {"troupe", "parent"}}}; }

inline bool requests_parent_acl(const zk::acl_list& acl) {
  return acl.size() == 1 && acl.front().who.scheme == "troupe" && acl.front().who.name == "parent";
}

/// An ACL that gives nobody CREATE says nothing about who may use new children. The root of a secured ensemble has such an ACL, and a
/// copy of it would show a superuser's znodes to every client. Below /zookeeper that is intended. An empty list is the open ACL.
inline bool may_copy_parent_acl(std::string_view path, const zk::acl_list& of_parent) {
  const auto gives_create = [](const zk::acl& entry) { return (entry.perms & zk::perm::create) != 0; };
  return of_parent.empty() || std::ranges::any_of(of_parent, gives_create) || path.starts_with("/zookeeper/");
}

}  // namespace troupe
