#pragma once
/// Reads one line of `troupe export`.

#include <string_view>

#include "client/zkclient/znode_line.hpp"

namespace troupe::subtrees {

/// Throws std::runtime_error with what is wrong, also for an unknown or repeated key.
zkclient::znode_line parse_znode(std::string_view text);

}  // namespace troupe::subtrees
