#pragma once
/// A typed call without a version appends the id of its request's struct, so that the node can choose the version with that schema.
/// Nodes of earlier releases do not notice, because Cap'n Proto ignores the bytes after a message.

#include <cstdint>
#include <string>
#include <string_view>

#include "schema/jute.hpp"

namespace troupe {

inline constexpr std::string_view request_tag_mark = "\377schema\377";

inline void append_request_tag(std::string& request, std::uint64_t schema) {
  jute::writer(request).i64(static_cast<std::int64_t>(schema));
  request += request_tag_mark;
}

}  // namespace troupe
