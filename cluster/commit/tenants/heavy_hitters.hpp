#pragma once
/// Finds the most costly keys of a stream in fixed memory, by the Space-Saving algorithm of Metwally, Agrawal and
/// El Abbadi. A key with more than 1/capacity of the total cost is always among the entries.

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/commit/tenants/tenant_report.hpp"

namespace troupe::commit {

class heavy_hitters {
 public:
  static constexpr std::size_t capacity = 64;

  void add(std::string_view name, std::string_view identity, std::uint64_t requests, std::uint64_t bytes);
  /// Each has what was added since its key last entered, which is never more than the key's true amount.
  const std::vector<usage>& entries() const { return entries_; }

 private:
  struct rank {
    std::size_t hash = 0;
    std::uint64_t cost = 0;  ///< includes that of the keys which this one displaced
  };
  std::size_t position_of(std::string_view name, std::string_view identity);

  std::vector<usage> entries_;
  std::vector<rank> ranks_;  ///< parallel to `entries_`, so that a search reads few cache lines
};

}  // namespace troupe::commit
