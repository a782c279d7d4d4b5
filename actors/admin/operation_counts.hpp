#pragma once
/// How many requests of each operation a node has answered. One thread adds, any thread reads.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "schema/zookeeper.hpp"

namespace troupe {

class operation_counts {
 public:
  /// Opcodes from here on, which are Troupe's own, share one counter.
  static constexpr std::int32_t opcode_limit = 512;

  void add(zk::op op) {
    auto& count = counts_[place_of(op)];
    count.store(count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  }
  /// What another one has. For whoever adds to this one.
  void add_all(const operation_counts& other) {
    for (std::size_t i = 0; i < places; ++i)
      counts_[i].store(counts_[i].load(std::memory_order_relaxed) + other.counts_[i].load(std::memory_order_relaxed),
                       std::memory_order_relaxed);
  }
  std::uint64_t of(zk::op op) const { return counts_[place_of(op)].load(std::memory_order_relaxed); }

 private:
  static constexpr std::size_t plain = opcode_limit, places = plain + 3;
  static std::size_t place_of(zk::op op) {
    const auto number = static_cast<std::int32_t>(op);
    if (op == zk::op::create_session) return plain;
    if (op == zk::op::close_session) return plain + 1;
    return number >= 0 && number < static_cast<std::int32_t>(plain) ? static_cast<std::size_t>(number) : plain + 2;
  }
  std::array<std::atomic<std::uint64_t>, places> counts_{};
};

}  // namespace troupe
