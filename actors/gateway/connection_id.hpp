#pragma once
/// What the id of a connection says, from its highest bit: the port (actor_port_bit), a number that is never used again, the I/O
/// thread that serves it, its slot there.

#include <cstddef>
#include <cstdint>

#include "schema/ids.hpp"

namespace troupe::gateway {

inline constexpr unsigned slot_bits = 20, thread_bits = 4;
inline constexpr std::size_t max_io_threads = std::size_t{1} << thread_bits;
inline constexpr std::size_t max_slots = std::size_t{1} << slot_bits;

constexpr conn_id make_conn_id(std::uint64_t number, std::size_t thread, std::size_t slot) {
  return number << (thread_bits + slot_bits) | thread << slot_bits | slot;
}
constexpr std::size_t io_thread_of(conn_id c) { return c >> slot_bits & (max_io_threads - 1); }
constexpr std::size_t slot_of(conn_id c) { return c & (max_slots - 1); }

}  // namespace troupe::gateway
