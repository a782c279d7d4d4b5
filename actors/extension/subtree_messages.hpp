#pragma once
/// How a view gets its first state from the commit actor.

#include <cstdint>
#include <string>
#include <vector>

#include "base/net/io/inbox.hpp"
#include "cluster/tree/subtree_copy.hpp"

namespace troupe::msg {

/// Commit -> view.
struct subtree_part {
  std::uint64_t attempt = 0;
  zxid_t zxid = 0;  ///< of the whole copy
  std::vector<tree::copied_znode> znodes{};
  bool is_last = false;
  bool is_lost =
      false;  ///< The tree was replaced, or too much has changed since the last part. The view must begin again.
  tree::acls_by_path ancestors{};  ///< only in the first part
};
/// View -> commit: asks for the next part.
struct subtree_wanted {
  std::uint64_t life = 0;     ///< Identifies one start of one custom actor.
  std::uint64_t attempt = 0;  ///< Returned in the reply.
  std::string top;            ///< If it is not empty, a new copy begins.
  io::inbox<subtree_part> reply_to;
};
/// Node actors -> commit: the view has ended.
struct subtree_unwanted {
  std::uint64_t life = 0;
};

}  // namespace troupe::msg
