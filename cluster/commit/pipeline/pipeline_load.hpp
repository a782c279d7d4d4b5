#pragma once

#include <cstddef>
#include <cstdint>

namespace troupe::commit {

/// The leader's pending transactions at one moment.
struct pipeline_load {
  /// Stands for the work that a transaction takes whatever its size.
  static constexpr std::size_t overhead_bytes = 128;

  std::size_t bytes = 0;
  std::uint64_t transactions = 0;
  std::uint64_t applied = 0;  ///< how many were applied before them
  std::int64_t now_us = 0;    ///< monotonic

  std::size_t cost() const { return bytes + transactions * overhead_bytes; }
  /// The newest transaction is in flight until `applied` reaches this number.
  std::uint64_t newest() const { return applied + transactions; }
};

}  // namespace troupe::commit
