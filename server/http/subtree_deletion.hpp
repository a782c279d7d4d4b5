#pragma once
/// Deletes a subtree for the console, by ordinary requests in the caller's session. Unlike troupe.delete-recursive, it deletes no
/// znode that was created or changed after the caller has confirmed the deletion.

#include <cstddef>
#include <cstdint>
#include <string>

#include "client/zkclient/requests.hpp"
#include "server/http/signed_in.hpp"

namespace troupe::http {

inline constexpr std::size_t max_deleted_znodes = 50'000;

/// ClickHouse Keeper's check of a Stat, for the czxid alone.
zkclient::multi_part check_czxid(const std::string& path, zxid_t czxid);

struct znode_version {
  std::string path;
  zxid_t czxid = 0;
  std::int32_t version = 0;
};

struct subtree_deletion {
  zk::err error = zk::err::ok;  ///< bad_version also stands for a znode that is new or was created again
  std::string failed_path;
  bool failed_to_delete = false;  ///< the error is that of the delete itself, and not of reading the znode
  bool too_large = false;
  std::size_t deleted = 0;
};

/// `as_of` is the zxid at which the caller has seen the subtree's size. Throws what signed_in::with throws.
subtree_deletion delete_subtree(signed_in&, const identity&, const znode_version& top, zxid_t as_of);

}  // namespace troupe::http
