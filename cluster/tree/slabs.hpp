#pragma once
/// Memory for a great many small things of few sizes: the znodes of a database.
///
/// A slab is 64 KiB of slots of one size, a multiple of 8; nothing stands beside a slot. Slabs lie in chunks that the
/// system gives, in huge pages once there are several. What a chunk's slabs have free stands together at its beginning: at
/// the beginning of each slab it would be in one place of the processor's caches for all. A slab whose last slot is given
/// back can serve any size; what is free of many goes back to the system. All that is left ends with the object.
///
/// A slot that was given back is a hole, which only a thing of the same size can fill. `compact` keeps the holes below a 64th of
/// the slabs in use plus 1 MiB, or else below one slab for each size. Each move fills a hole, so there are never more moves than
/// slots given back. No decision depends on an address or a clock.
///
/// What is larger than `largest` is malloc's. With a sanitizer everything is, so that it sees each of them.

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

namespace troupe::tree {

class slabs {
 public:
  /// From this size on jemalloc returns freed memory page by page, if its pages have 4 KiB. With pages of 64 KiB, as on arm64,
  /// holes between larger values can stay resident, and count as overhead.
  static constexpr std::size_t largest = std::size_t{16} << 10;

  /// `for_many`: huge pages from the beginning.
  explicit slabs(bool for_many = false) : huge_(for_many) {}
  ~slabs() { clear(); }
  slabs(const slabs&) = delete;
  slabs& operator=(const slabs&) = delete;

  /// As aligned as a pointer. Throws std::bad_alloc.
  void* take(std::size_t size);
  /// `size`: any for which `fits` holds.
  void give(void*, std::size_t size);
  /// Whether something that was taken for `size` bytes, or fitted since, can hold `wanted`, and not much more.
  static bool fits(const void*, std::size_t size, std::size_t wanted);
  /// Fetches what `fits` and `give` will read into the CPU's cache.
  static void prefetch(const void*);
  /// Only for what malloc gave: the rest ends with the object.
  static void end(void*, std::size_t size);

  /// Compaction is due often enough to remove holes faster than they appear.
  bool is_compaction_due() const { return given_bytes_ >= slab_bytes / 4; }
  /// Empties one sparse slab if there are too many holes. `moved` corrects the pointers; both copies are readable during that call.
  void compact(const std::function<void(const void* from, void* to)>& moved);

  /// What was taken from `other` is as if it were taken from here. `other` is empty then.
  void adopt(slabs& other);
  /// Small things are gone, without a look at them.
  void clear();

 private:
  struct slab;
  struct chunk {
    char* begin;
    std::size_t used;  ///< slabs
  };
  static constexpr std::size_t step = 8, slab_bytes = std::size_t{64} << 10, chunk_bytes = std::size_t{16} << 20,
                               most_spare = 16;

  /// Up to here each multiple of `step` is a size class. Above, each number of slots per slab is one.
  static constexpr std::size_t largest_stepped = 2048;
  static constexpr std::size_t classes = largest_stepped / step + slab_bytes / largest_stepped;

  static std::size_t class_of(std::size_t size);
  static std::uint32_t slot_bytes_for(std::size_t size);
  slab* slab_to_empty() const;  ///< null: the holes are within their limit
  static slab* slab_of(const void*);
  static char* begin_of(const slab*);
  static std::uint32_t reserved_in(const slab*);  ///< at its beginning
  slab* fresh_slab();
  void add_chunk();
  void link(slab*);
  void unlink(slab*);
  void retire(slab*);

  bool huge_;
  std::array<slab*, classes> open_{};  ///< by size: those with a free slot
  std::array<std::size_t, classes> hole_bytes_{};
  std::size_t used_slabs_ = 0;
  std::size_t given_bytes_ = 0;  ///< since the last `compact`
  std::vector<chunk> chunks_;
  std::vector<slab*> spare_;     ///< slabs without a size
  std::vector<slab*> returned_;  ///< the same, but the system has their pages
};

}  // namespace troupe::tree
