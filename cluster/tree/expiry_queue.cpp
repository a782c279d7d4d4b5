#include "cluster/tree/expiry_queue.hpp"

#include <limits>

#include "schema/expiring.hpp"

namespace troupe::tree {

std::int64_t expiry_queue::due_ms(const znode& z) {
  constexpr auto never = std::numeric_limits<std::int64_t>::max();
  if (z.child_count() > 0) return never;
  auto owner = z.expiry().owner;
  if (is_ttl_owner(owner)) return z.change().mtime_ms + ttl_of(owner);
  return z.creates() > 0 ? 0 : never;  // a container that has not been used yet waits for its first child
}

void expiry_queue::put(std::size_t at, znode* z) {
  heap_[at] = z;
  z->set_expiry({z->expiry().owner, static_cast<std::uint32_t>(at)});
}

/// The znode at this place may be due earlier or later than its place says.
void expiry_queue::settle(std::size_t at) {
  auto* z = heap_[at];
  const auto due = due_ms(*z);
  for (; at > 0 && due < due_ms(*heap_[(at - 1) / 2]); at = (at - 1) / 2) put(at, heap_[(at - 1) / 2]);
  for (;;) {
    auto next = 2 * at + 1;
    if (next + 1 < heap_.size() && due_ms(*heap_[next + 1]) < due_ms(*heap_[next])) ++next;
    if (next >= heap_.size() || due_ms(*heap_[next]) >= due) break;
    put(at, heap_[next]);
    at = next;
  }
  put(at, z);
}

void expiry_queue::add(znode* z, session_id owner) {
  z->set_expiry({owner, static_cast<std::uint32_t>(heap_.size())});
  heap_.push_back(z);
  settle(heap_.size() - 1);
}

void expiry_queue::remove(const znode* z) {
  auto at = z->expiry().slot;
  auto* last = heap_.back();
  heap_.pop_back();
  if (last == z) return;
  put(at, last);
  settle(at);
}

void expiry_queue::update(const znode* z) { settle(z->expiry().slot); }

}  // namespace troupe::tree
