#pragma once
/// How a request type names the schema of its request (schema/request_tag.hpp).

#include <cstdint>

namespace troupe::extension {

/// An optional second base of a request type. Plug-ins of earlier releases lack it, so the node finds it by dynamic_cast.
struct declares_schema {
  std::uint64_t request_schema = 0;
};

}  // namespace troupe::extension
