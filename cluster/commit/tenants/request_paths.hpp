#pragma once
/// The paths that a request names, without validating the request.

#include <string_view>
#include <vector>

#include "schema/zookeeper.hpp"

namespace troupe::commit {

/// Replaces the contents of `paths` with views into `body`.
void find_request_paths(zk::op, std::string_view body, std::vector<std::string_view>& paths);

}  // namespace troupe::commit
