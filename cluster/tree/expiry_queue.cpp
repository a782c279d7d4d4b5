#include "cluster/tree/expiry_queue.hpp"

#include <limits>

#include "schema/expiring.hpp"

namespace troupe::tree {

std::int64_t expiry_queue::due_ms(const znode& z) {
  constexpr auto never = std::numeric_limits<std::int64_t>::max();
  if (z.child_count() > 0) return never;
  auto owner = z.expiry().owner;
  if (is_ttl_owner(owner)) return z.change().mtime_ms + ttl_of(owner);
  return z.creates() > 0 ? at_once : z.change().mtime_ms;
}

void expiry_queue::put(znode_heap& heap, std::size_t at, znode* z) {
  heap[at] = z;
  z->set_expiry({z->expiry().owner, static_cast<std::uint32_t>(at)});
}

/// The znode at this place may be due earlier or later than its place says.
void expiry_queue::settle(znode_heap& heap, std::size_t at) {
  auto* z = heap[at];
  const auto due = due_ms(*z);
  for (; at > 0 && due < due_ms(*heap[(at - 1) / 2]); at = (at - 1) / 2) put(heap, at, heap[(at - 1) / 2]);
  for (;;) {
    auto next = 2 * at + 1;
    if (next + 1 < heap.size() && due_ms(*heap[next + 1]) < due_ms(*heap[next])) ++next;
    if (next >= heap.size() || due_ms(*heap[next]) >= due) break;
    put(heap, at, heap[next]);
    at = next;
  }
  put(heap, at, z);
}

void expiry_queue::add(znode* z, session_id owner) {
  auto& heap = heap_of(owner);
  z->set_expiry({owner, static_cast<std::uint32_t>(heap.size())});
  heap.push_back(z);
  settle(heap, heap.size() - 1);
}

void expiry_queue::remove(const znode* z) {
  auto& heap = heap_of(z->expiry().owner);
  auto at = z->expiry().slot;
  auto* last = heap.back();
  heap.pop_back();
  if (last == z) return;
  put(heap, at, last);
  settle(heap, at);
}

void expiry_queue::update(const znode* z) { settle(heap_of(z->expiry().owner), z->expiry().slot); }

}  // namespace troupe::tree
