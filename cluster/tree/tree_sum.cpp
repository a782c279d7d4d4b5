#include "cluster/tree/tree_sum.hpp"

#include <array>

#include "cluster/tree/path_index.hpp"
#include "cluster/tree/znode.hpp"

namespace troupe::tree {

// Inlined, the hashes overlap in the CPU, and that of `parts` has a constant length.
[[gnu::flatten]] std::uint64_t sum_of(const znode& z, std::uint64_t parent_serial, session_id owner,
                                      std::string_view acl) {
  const auto change = z.change();
  const std::array<std::uint64_t, 9> parts{
      z.serial < first_local_serial ? z.serial : 0,
      parent_serial < first_local_serial ? parent_serial : 0,
      path_index::hash(z.name()),
      path_index::hash(z.data()) + (z.has(znode::null_data) ? 1 : 0),
      path_index::hash(acl),
      static_cast<std::uint64_t>(z.czxid),
      static_cast<std::uint64_t>(change.mzxid),
      static_cast<std::uint64_t>(owner),
      std::uint64_t{static_cast<std::uint32_t>(change.version)} << 32 | static_cast<std::uint32_t>(z.aversion()),
  };
  return path_index::hash({reinterpret_cast<const char*>(parts.data()), sizeof parts});
}

}  // namespace troupe::tree
