#include "cluster/tree/znode.hpp"

#include <cstdlib>
#include <new>

namespace troupe::tree {

namespace {

/// Not memcpy on an empty view: its pointer may be null.
void copy(char* to, std::string_view s) {
  if (!s.empty()) std::memcpy(to, s.data(), s.size());
}

void resize(children& c, std::uint32_t capacity) {
  auto* slots = static_cast<znode**>(std::realloc(c.slots, capacity * sizeof(znode*)));
  if (!slots) throw std::bad_alloc{};
  c.slots = slots;
  c.capacity = capacity;
}

}  // namespace

void children::add(znode* z) {
  if (count == capacity) resize(*this, capacity + capacity / 2 + 2);
  z->parent = this;
  z->slot = count;
  slots[count++] = z;
  for (auto* above = this; above; above = above->self->parent) ++above->descendants;
}

void children::remove(const znode* z) {
  for (auto* above = this; above; above = above->self->parent) --above->descendants;
  auto* last = slots[--count];
  slots[z->slot] = last;
  last->slot = z->slot;
  if (count == 0) {
    std::free(slots);
    slots = nullptr;
    capacity = 0;
  } else if (count < capacity / 4) {
    resize(*this, capacity / 2);
  }
}

void children::end(children* c) {
  if (!c) return;
  std::free(c->slots);
  delete c;
}

znode* znode::make(slabs& memory, std::string_view name, std::string_view data, flag parts) {
  const auto flags = static_cast<std::uint32_t>(name.size()) | parts | (data.data() ? 0u : null_data);
  const auto before = bytes_of(parts);
  auto* z = new (memory.take(sizeof(znode) + before + name.size() + data.size())) znode{};
  z->name_and_flags = flags;
  z->data_size = static_cast<std::uint32_t>(data.size());
  std::memset(z->tail(), 0, before);
  copy(z->tail() + before, name);
  copy(z->tail() + before + name.size(), data);
  return z;
}

void znode::free(slabs& memory, znode* z) {
  children::end(z->kids());
  memory.give(z, z->size());
}

void znode::end(znode* z) {
  children::end(z->kids());
  slabs::end(z, z->size());
}

znode* znode::with(slabs& memory, znode* z, flag part) {
  if (z->has(part)) return z;
  const auto at = sizeof(znode) + z->place_of(part), size = z->size(), more = bytes_of(part);
  auto* to = slabs::fits(z, size, size + more) ? z : static_cast<znode*>(memory.take(size + more));
  auto *from_bytes = reinterpret_cast<char*>(z), *to_bytes = reinterpret_cast<char*>(to);
  std::memmove(to_bytes + at + more, from_bytes + at, size - at);
  std::memset(to_bytes + at, 0, more);
  if (to != z) {
    std::memcpy(to_bytes, from_bytes, at);
    memory.give(z, size);
  }
  to->name_and_flags |= part;
  return to;
}

znode* znode::with_data(slabs& memory, znode* z, std::string_view data) {
  const auto size = z->size(), kept = size - z->data_size;
  // Smaller data stay in place, so that sizes that go up and down don't move the znode, unless that wastes much.
  if (!slabs::fits(z, size, kept + data.size())) {
    auto* to = static_cast<znode*>(memory.take(kept + data.size()));
    std::memcpy(static_cast<void*>(to), z, kept);
    memory.give(z, size);
    z = to;
  }
  z->data_size = static_cast<std::uint32_t>(data.size());
  z->name_and_flags = (z->name_and_flags & ~null_data) | (data.data() ? 0u : null_data);
  copy(z->tail() + z->name_at() + z->name_size(), data);
  return z;
}

}  // namespace troupe::tree
