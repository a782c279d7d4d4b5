#include "cluster/tree/slabs.hpp"

#include <malloc.h>
#include <sys/mman.h>

#include <algorithm>
#include <bitset>
#include <cstdlib>
#include <cstring>
#include <new>
#include <numeric>
#include <utility>

namespace troupe::tree {

namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr bool all_by_malloc = true;
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
constexpr bool all_by_malloc = true;
#else
constexpr bool all_by_malloc = false;
#endif
#else
constexpr bool all_by_malloc = false;
#endif

constexpr std::size_t tolerated_hole_bytes = std::size_t{1} << 20;
constexpr std::size_t tolerated_hole_divisor = 64;
/// The sparsest of so many slabs is emptied.
constexpr std::size_t compaction_candidates = 16;

bool is_small(std::size_t size) { return !all_by_malloc && size <= slabs::largest; }

}  // namespace

struct slabs::slab {
  slab *next, *former;  ///< of the same size, with a free slot
  void* free;           ///< given back; each leads to the next
  std::uint32_t slot_bytes;
  std::uint32_t taken;
  std::uint32_t untouched;  ///< where the slots begin that were never taken
  std::uint32_t size_class;

  bool full() const { return !free && untouched + slot_bytes > slab_bytes; }
};

std::size_t slabs::class_of(std::size_t size) {
  const auto steps = (size + step - 1) / step;
  return size <= largest_stepped ? steps : largest_stepped / step + slab_bytes / step / steps;
}

std::uint32_t slabs::slot_bytes_for(std::size_t size) {
  const auto steps = (size + step - 1) / step;
  const auto slots = slab_bytes / step / steps;
  return static_cast<std::uint32_t>(step * (size <= largest_stepped ? steps : slab_bytes / step / slots));
}

slabs::slab* slabs::slab_of(const void* p) {
  const auto at = reinterpret_cast<std::uintptr_t>(p);
  return reinterpret_cast<slab*>(at & ~(chunk_bytes - 1)) + at % chunk_bytes / slab_bytes;
}

char* slabs::begin_of(const slab* s) {
  const auto at = reinterpret_cast<std::uintptr_t>(s);
  return reinterpret_cast<char*>(at & ~(chunk_bytes - 1)) + at % chunk_bytes / sizeof(slab) * slab_bytes;
}

std::uint32_t slabs::reserved_in(const slab* s) {
  constexpr auto page = 4096;
  const bool first = reinterpret_cast<std::uintptr_t>(s) % chunk_bytes == 0;
  return first ? (chunk_bytes / slab_bytes * sizeof(slab) + page - 1) / page * page : 0;
}

void* slabs::take(std::size_t size) {
  if (!is_small(size)) {
    void* p = std::malloc(size);
    if (!p) throw std::bad_alloc{};
    return p;
  }
  const auto size_class = static_cast<std::uint32_t>(class_of(size));
  auto* s = open_[size_class];
  if (!s) {
    s = fresh_slab();
    *s = {nullptr, nullptr, nullptr, slot_bytes_for(size), 0, reserved_in(s), size_class};
    ++used_slabs_;
    link(s);
  }
  void* p = s->free;
  if (p) {
    s->free = *static_cast<void**>(p);
    hole_bytes_[size_class] -= s->slot_bytes;
  } else {
    p = begin_of(s) + s->untouched;
    s->untouched += s->slot_bytes;
  }
  ++s->taken;
  if (s->full()) unlink(s);
  if (const auto* next = open_[size_class]) {
    // Holes lie anywhere in memory, and a slab that is used again has long left the cache.
    constexpr std::size_t cache_line = 64;
    const auto* slot = next->free ? static_cast<const char*>(next->free) : begin_of(next) + next->untouched;
    for (std::size_t line = 0; line < 4; ++line) __builtin_prefetch(slot + line * cache_line, 1);
  }
  return p;
}

void slabs::give(void* p, std::size_t size) {
  if (!is_small(size)) return std::free(p);
  auto* s = slab_of(p);
  const bool was_full = s->full();
  *static_cast<void**>(p) = s->free;
  s->free = p;
  if (was_full) link(s);
  hole_bytes_[s->size_class] += s->slot_bytes;
  given_bytes_ += s->slot_bytes;
  if (--s->taken != 0) return;
  unlink(s);
  retire(s);
}

slabs::slab* slabs::slab_to_empty() const {
  const auto holes = std::accumulate(hole_bytes_.begin(), hole_bytes_.end(), std::size_t{0});
  if (holes <= tolerated_hole_bytes + used_slabs_ * slab_bytes / tolerated_hole_divisor) return nullptr;
  const auto most = std::max_element(hole_bytes_.begin(), hole_bytes_.end());
  if (*most < slab_bytes) return nullptr;  // The contents of one slab would not fit into the others.
  auto* sparsest = open_[static_cast<std::size_t>(most - hole_bytes_.begin())];
  auto* candidate = sparsest;
  for (std::size_t i = 0; candidate && i < compaction_candidates; ++i) {
    if (candidate->taken <= sparsest->taken) sparsest = candidate;
    candidate = candidate->next;
  }
  return sparsest;
}

void slabs::compact(const std::function<void(const void* from, void* to)>& moved) {
  given_bytes_ = 0;
  auto* sparse = slab_to_empty();
  if (!sparse) return;
  unlink(sparse);
  const auto* begin = begin_of(sparse);
  std::bitset<slab_bytes / step> is_hole;
  for (void* hole = sparse->free; hole; hole = *static_cast<void**>(hole))
    is_hole.set(static_cast<std::size_t>(static_cast<char*>(hole) - begin) / step);
  for (auto offset = reserved_in(sparse); offset < sparse->untouched; offset += sparse->slot_bytes) {
    if (is_hole[offset / step]) continue;
    void* to = take(sparse->slot_bytes);
    std::memcpy(to, begin + offset, sparse->slot_bytes);
    moved(begin + offset, to);
  }
  retire(sparse);
}

bool slabs::fits(const void* p, std::size_t size, std::size_t wanted) {
  if (is_small(size) != is_small(wanted)) return false;
  const auto room = is_small(size) ? slab_of(p)->slot_bytes : malloc_usable_size(const_cast<void*>(p));
  return wanted <= room && room <= wanted + wanted / 4 + 64;
}

void slabs::prefetch(const void* p) {
  __builtin_prefetch(slab_of(p));
  // g++ takes a function that only prefetches for one without an effect, and drops the calls.
  asm volatile("");
}

void slabs::end(void* p, std::size_t size) {
  if (!is_small(size)) std::free(p);
}

void slabs::link(slab* s) {
  auto& first = open_[s->size_class];
  s->former = nullptr;
  s->next = first;
  if (first) first->former = s;
  first = s;
}

void slabs::unlink(slab* s) {
  (s->former ? s->former->next : open_[s->size_class]) = s->next;
  if (s->next) s->next->former = s->former;
}

void slabs::retire(slab* s) {
  hole_bytes_[s->size_class] -= s->untouched - reserved_in(s) - s->taken * s->slot_bytes;
  --used_slabs_;
  if (spare_.size() < most_spare) return spare_.push_back(s);
  auto* begin = begin_of(s);
  // Else the kernel would put the huge page together again, with what was given back. Advice for single slabs would
  // split the mapping until the process reaches vm.max_map_count.
  ::madvise(begin - reinterpret_cast<std::uintptr_t>(begin) % chunk_bytes, chunk_bytes, MADV_NOHUGEPAGE);
  ::madvise(begin + reserved_in(s), slab_bytes - reserved_in(s), MADV_DONTNEED);
  returned_.push_back(s);
}

slabs::slab* slabs::fresh_slab() {
  for (auto* unused : {&spare_, &returned_}) {
    if (unused->empty()) continue;
    auto* s = unused->back();
    unused->pop_back();
    return s;
  }
  if (chunks_.empty() || chunks_.back().used == chunk_bytes / slab_bytes) add_chunk();
  auto& c = chunks_.back();
  return reinterpret_cast<slab*>(c.begin) + c.used++;
}

void slabs::add_chunk() {
  chunks_.reserve(chunks_.size() + 1);
  void* p =
      ::mmap(nullptr, 2 * chunk_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (p == MAP_FAILED) throw std::bad_alloc{};
  // Aligned to its size: what is around it goes back.
  const auto before = chunk_bytes - reinterpret_cast<std::uintptr_t>(p) % chunk_bytes;
  auto* begin = static_cast<char*>(p) + before;
  ::munmap(p, before);
  if (before != chunk_bytes) ::munmap(begin + chunk_bytes, chunk_bytes - before);
  if (huge_) ::madvise(begin, chunk_bytes, MADV_HUGEPAGE);
  huge_ = true;  // a small tree touches little of its first chunk
  chunks_.push_back({begin, 0});
}

void slabs::adopt(slabs& other) {
  for (auto* first : other.open_)
    for (auto* s = first; s;) {
      auto* next = s->next;
      link(s);
      s = next;
    }
  other.open_ = {};
  for (std::size_t i = 0; i < classes; ++i) hole_bytes_[i] += std::exchange(other.hole_bytes_[i], 0);
  used_slabs_ += std::exchange(other.used_slabs_, 0);
  for (auto& c : other.chunks_) {
    for (; c.used < chunk_bytes / slab_bytes; ++c.used) returned_.push_back(reinterpret_cast<slab*>(c.begin) + c.used);
    chunks_.insert(chunks_.begin(), c);  // the last one is the one that is being used
  }
  other.chunks_.clear();
  for (auto [from, to] : {std::pair{&other.spare_, &spare_}, std::pair{&other.returned_, &returned_}}) {
    to->insert(to->end(), from->begin(), from->end());
    from->clear();
  }
}

void slabs::clear() {
  for (const auto& c : chunks_) ::munmap(c.begin, chunk_bytes);
  chunks_.clear();
  spare_.clear();
  returned_.clear();
  open_ = {};
  hole_bytes_ = {};
  used_slabs_ = 0;
}

}  // namespace troupe::tree
