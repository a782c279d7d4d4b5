#pragma once
/// How much memory one step of a checkpoint may take. Changes add up while a checkpoint is written or a learner copies it, and during
/// a replay. A checkpoint that has grown too large is taken in parts, and ends with the first part that leaves no change behind.

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace troupe::persistence {

class part_limit {
 public:
  /// The default has no limit.
  part_limit() = default;
  part_limit(std::size_t least_bytes, std::size_t memory_bytes)
      : least_bytes_(least_bytes), memory_bytes_(memory_bytes) {}

  /// The tenth of the memory that a full node keeps free must also hold what arrives meanwhile, so its parts have half the size.
  void fit_to_free_memory(std::size_t free_bytes) { is_memory_short_ = free_bytes / min_free_parts < short_bytes(); }
  bool is_memory_short() const { return is_memory_short_; }

  std::size_t bytes(std::size_t tree_bytes) const {
    if (is_memory_short_) return short_bytes();
    return std::max(least_bytes_, (memory_bytes_ - std::min(memory_bytes_, tree_bytes)) / parts_beside_tree);
  }

  /// How many bytes of znodes may be copied for one part. Copies take twice their size while they become rows, and a tree of more
  /// than half of the memory may not leave room for that.
  static std::size_t max_copied_bytes(std::size_t tree_bytes, std::size_t part_bytes) {
    const bool fills_half_of_memory = tree_bytes / parts_beside_tree > part_bytes;
    return fills_half_of_memory ? part_bytes / copy_growth : part_bytes;
  }

  /// How many bytes of changes may wait for a later checkpoint. The result is 0 for a large tree, because copying the changes
  /// would then trigger the warning that memory is nearly full.
  static std::size_t max_deferred_bytes(std::size_t tree_bytes, std::size_t part_bytes) {
    // The tree may take three eighths of the memory, which leaves five eighths beside it.
    constexpr std::size_t tree_eighths = 3;
    constexpr std::size_t other_eighths = 8 - tree_eighths;
    if (tree_bytes / (tree_eighths * parts_beside_tree) > part_bytes / other_eighths) return 0;
    // The last quarter of the part is left for what changes while the copies are made.
    constexpr std::size_t deferred_quarters = 3;
    return part_bytes / 4 * deferred_quarters;
  }

  /// A part of that limit left changes behind. `log_bytes` is the growth of the transaction log since the previous part.
  void on_partial(std::size_t part_bytes, std::uint64_t log_bytes) {
    taken_bytes_ += part_bytes;
    log_bytes_ += log_bytes;
  }
  bool has_begun() const { return taken_bytes_ > 0; }
  /// `whole_bytes` is the cost of a checkpoint of all znodes: if the parts have covered that twice, clients write faster than the
  /// checkpointer. A spool slows them down, so it waits until the transaction log needs trimming.
  bool needs_spool(std::size_t whole_bytes, std::uint64_t max_log_bytes) const {
    return taken_bytes_ >= max_passes * whole_bytes &&
           log_bytes_ >= std::min<std::uint64_t>(memory_bytes_, max_log_bytes);
  }

  void reset() {
    taken_bytes_ = 0;
    log_bytes_ = 0;
  }

 private:
  /// A part gets a quarter of the memory that the tree leaves. Clients, watches and the next changes need the rest.
  static constexpr std::size_t parts_beside_tree = 4;
  /// Memory is short when the free memory would hold fewer than this many parts of `short_bytes`.
  static constexpr std::size_t min_free_parts = 3;
  /// A copy and its row exist at the same time.
  static constexpr std::size_t copy_growth = 2;
  /// One pass over all znodes may be needed without any new write, so only a second one shows that the clients are faster.
  static constexpr std::size_t max_passes = 2;

  std::size_t short_bytes() const { return least_bytes_ / 2; }

  std::size_t least_bytes_ = SIZE_MAX;
  std::size_t memory_bytes_ = 0;
  bool is_memory_short_ = false;
  std::size_t taken_bytes_ = 0;
  std::uint64_t log_bytes_ = 0;
};

}  // namespace troupe::persistence
