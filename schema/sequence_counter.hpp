#pragma once
/// How a client raises the sequence counter of a znode, for which ZooKeeper's protocol has no request: it creates the child
/// ".troupe-sequence-N" and deletes it in the same multi. If the client may set the parent's ACL, the next sequential child gets
/// a number of at least N. For any other client, and on any other server, this is an ordinary create.
///
/// Transactions state the resulting counter (Create.parentCreates), so nodes of every feature level apply it.

#include <charconv>
#include <cstdint>
#include <string_view>

namespace troupe {

inline constexpr std::string_view sequence_child_prefix = ".troupe-sequence-";

/// The N of a child with this name; 0 for any other name.
inline std::int32_t requested_sequence(std::string_view name) {
  if (!name.starts_with(sequence_child_prefix)) return 0;
  const auto* end = name.data() + name.size();
  std::int32_t number = 0;
  const auto parsed = std::from_chars(name.data() + sequence_child_prefix.size(), end, number);
  return parsed.ptr == end && number > 0 ? number : 0;
}

}  // namespace troupe
