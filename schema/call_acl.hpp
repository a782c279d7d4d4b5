#pragma once
/// How a call asks a built-in request type to protect the znodes that it creates.

#include <algorithm>
#include <string_view>

#include "schema/zookeeper.hpp"

namespace troupe {

/// True if the type creates znodes with the ACL of the call, and that ACL withholds a permission from somebody.
inline bool is_protected_call(std::string_view type, const zk::acl_list& acl) {
  const auto opens_all = [](const zk::acl& entry) {
    return entry.perms == zk::perm::all && entry.who.scheme == "world" && entry.who.name == "anyone";
  };
  const bool creates = type == "troupe.counter" || type == "troupe.lock" || type == "troupe.bulk-update";
  return creates && !acl.empty() && std::ranges::none_of(acl, opens_all);
}

}  // namespace troupe
