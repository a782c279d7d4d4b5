#include "cluster/tree/expiry_queue.hpp"

#include "schema/expiring.hpp"

namespace troupe::tree {

std::int64_t expiry_queue::rank_of(const znode& z) {
  if (z.child_count() > 0) return never;
  auto owner = z.expiry().owner;
  if (is_ttl_owner(owner)) return z.change().mtime_ms + ttl_of(owner);
  return z.creates() > 0 ? z.pzxid() : z.change().mtime_ms;
}

expiry_queue::znode_heap& expiry_queue::heap_for(const znode& z) {
  if (is_ttl_owner(z.expiry().owner)) return with_ttl_;
  return z.creates() > 0 ? used_ : unused_;
}

expiry_queue::znode_heap& expiry_queue::heap_with(const znode* z, std::size_t slot) {
  if (slot < used_.size() && used_[slot] == z) return used_;
  return slot < unused_.size() && unused_[slot] == z ? unused_ : with_ttl_;
}

void expiry_queue::put(znode_heap& heap, std::size_t at, znode* z) {
  heap[at] = z;
  z->set_expiry({z->expiry().owner, static_cast<std::uint32_t>(at)});
}

/// The znode at this place may be due earlier or later than its place says.
void expiry_queue::settle(znode_heap& heap, std::size_t at) {
  auto* z = heap[at];
  const auto due = rank_of(*z);
  for (; at > 0 && due < rank_of(*heap[(at - 1) / 2]); at = (at - 1) / 2) put(heap, at, heap[(at - 1) / 2]);
  for (;;) {
    auto next = 2 * at + 1;
    if (next + 1 < heap.size() && rank_of(*heap[next + 1]) < rank_of(*heap[next])) ++next;
    if (next >= heap.size() || rank_of(*heap[next]) >= due) break;
    put(heap, at, heap[next]);
    at = next;
  }
  put(heap, at, z);
}

void expiry_queue::add(znode* z, session_id owner) {
  z->set_expiry({owner, 0});
  auto& heap = heap_for(*z);
  heap.push_back(z);
  settle(heap, heap.size() - 1);
}

void expiry_queue::remove(const znode* z) {
  const auto at = z->expiry().slot;
  auto& heap = heap_with(z, at);
  auto* last = heap.back();
  heap.pop_back();
  if (last == z) return;
  put(heap, at, last);
  settle(heap, at);
}

void expiry_queue::update(const znode* z) {
  const auto at = z->expiry().slot;
  auto& heap = heap_with(z, at);
  if (&heap == &heap_for(*z)) return settle(heap, at);
  auto* moved = heap[at];
  remove(moved);
  add(moved, moved->expiry().owner);
}

}  // namespace troupe::tree
