#pragma once
/// The transactions that a leader has prepared and not proposed yet. They gather while a batch is in flight, so that many of them need
/// only one append, one frame to each peer and one acknowledgement.

#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

#include "cluster/commit/requests.hpp"
#include "schema/ids.hpp"

namespace troupe::zab {

class proposal_queue {
 public:
  /// A batch ends with the transaction that reaches this size, because the send queue of each peer must hold the whole batch.
  static constexpr std::size_t batch_bytes = std::size_t{32} << 20;

  /// The node serves in this epoch from now on; 0 while it looks for a leader. What was prepared for an earlier role is dropped.
  void on_role(epoch_t epoch) {
    epoch_ = epoch;
    waiting_.clear();
  }
  /// False for the epoch of an earlier role. Its proposals and forwarded requests must be dropped.
  bool is_current(epoch_t epoch) const { return epoch == epoch_; }

  void add(std::vector<commit::prepared> list) {
    if (waiting_.empty())
      waiting_ = std::move(list);
    else
      waiting_.insert(waiting_.end(), std::make_move_iterator(list.begin()), std::make_move_iterator(list.end()));
  }
  bool empty() const { return waiting_.empty(); }

  std::vector<commit::prepared> take_batch() {
    auto end = waiting_.begin();
    for (std::size_t bytes = 0; end != waiting_.end() && bytes < batch_bytes; ++end) bytes += end->txn.size();
    if (end == waiting_.end()) return std::exchange(waiting_, {});
    std::vector<commit::prepared> batch(std::make_move_iterator(waiting_.begin()), std::make_move_iterator(end));
    waiting_.erase(waiting_.begin(), end);
    return batch;
  }

 private:
  epoch_t epoch_ = 0;
  std::vector<commit::prepared> waiting_;
};

}  // namespace troupe::zab
