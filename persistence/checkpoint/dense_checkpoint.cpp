#include "persistence/checkpoint/dense_checkpoint.hpp"

#include <algorithm>
#include <utility>

namespace troupe::persistence {

namespace {

/// The copied znodes, their rows, and LMDB's pages, which may be half empty.
constexpr std::size_t dense_tree_copies = 4;
/// A larger tree has too few changes on each page, and its rewrite would keep the disk from the transaction log for too long.
constexpr std::size_t max_dense_tree_bytes = std::size_t{256} << 20;
constexpr std::size_t dense_step_cost = tree::checkpoint_cost(0, 10'000);

}  // namespace

std::uint64_t dense_checkpoint::estimate(const tree::database& db, const part_limit& parts) {
  peak_tree_bytes_ = std::max<std::size_t>(peak_tree_bytes_, db.memory_bytes());
  if (db.delta_size() < min_entries_ || parts.has_begun() || parts.is_memory_short()) return 0;
  if (peak_tree_bytes_ > std::min(max_dense_tree_bytes, parts.bytes(peak_tree_bytes_) / dense_tree_copies)) return 0;
  return std::min(db.delta_size() * page_bytes_, peak_tree_bytes_);
}

std::optional<tree::state_changes> dense_checkpoint::collect(tree::database& db) {
  const auto entries = db.delta_size();
  if (!collected_) entries_left_ = entries;
  // The changes that arrived between the steps are taken at once, so that clients cannot outrun the checkpoint.
  auto step = db.take_changes(entries_left_ == 0 ? SIZE_MAX : dense_step_cost);
  entries_left_ -= std::min(entries_left_, entries - db.delta_size());
  if (collected_)
    collected_->append(std::move(step));
  else
    collected_ = std::move(step);
  if (collected_->partial()) return std::nullopt;
  return std::exchange(collected_, std::nullopt);
}

void dense_checkpoint::reset() {
  peak_tree_bytes_ = 0;
  collected_.reset();
}

}  // namespace troupe::persistence
