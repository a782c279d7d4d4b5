#pragma once
/// What a starting node has applied to the tree of its checkpoint. It counts towards the next checkpoint.

#include <cstdint>

namespace troupe::persistence {

struct replayed_log {
  std::uint64_t transactions = 0;
  std::uint64_t bytes = 0;
  std::uint64_t largest_record_bytes = 0;
  std::uint64_t tree_bytes_before = 0;
};

}  // namespace troupe::persistence
