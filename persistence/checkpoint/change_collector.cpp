#include "persistence/checkpoint/change_collector.hpp"

#include <utility>

namespace troupe::persistence {

std::optional<tree::state_changes> change_collector::collect(tree::database& db, std::size_t max_bytes) {
  // A write waits for several steps, so they are short unless the clients would outrun them.
  const std::size_t step_bytes = can_pause(db) ? std::size_t{512} << 10 : std::size_t{2} << 20;
  const auto changes_before = db.delta_size();
  // LMDB's pages do not count, because the store writes so many rows in small transactions.
  auto step =
      db.take_changes(tree::checkpoint_cost(step_bytes, 0), tree::checkpoint_cost(sizeof(tree::state_entry), 0));
  outrun_at_changes_ = (changes_before + db.delta_size()) / 2;
  bytes_ = step_bytes + (collected_ ? bytes_ : 0);
  if (collected_)
    collected_->append(std::move(step));
  else
    collected_ = std::move(step);
  if (collected_->partial() && bytes_ < max_bytes) return std::nullopt;
  return std::exchange(collected_, std::nullopt);
}

}  // namespace troupe::persistence
