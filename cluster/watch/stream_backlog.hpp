#pragma once
/// The part of the stream that the watch notifier had no budget for yet, and the connections that it has items for.

#include <cstddef>
#include <deque>
#include <unordered_map>
#include <utility>

#include "cluster/commit/stream.hpp"

namespace troupe::watch {

class stream_backlog {
 public:
  bool empty() const { return batches_.empty(); }
  std::size_t bytes() const { return bytes_; }
  bool has_items_for(conn_id conn) const { return items_by_connection_.contains(conn); }

  /// Appends the items from number `first` on, except those for which `overtakes(item)` returns true.
  template <class F>
  void push(stream_batch& batch, std::size_t first, F overtakes) {
    std::size_t kept = 0;
    for (auto i = first; i < batch.items.size(); ++i) {
      const auto item = batch.items[i];
      if (item.conn != 0 && overtakes(item)) continue;
      if (item.conn != 0) ++items_by_connection_[item.conn];
      batch.items[kept++] = item;
    }
    if (kept == 0) return;
    batch.items.resize(kept);
    bytes_ += bytes_of(batch);
    batches_.push_back(std::move(batch));
  }

  /// Calls consume(batch, item) for the first item, and removes that item.
  template <class F>
  void pop(F consume) {
    auto& batch = batches_.front();
    const auto& item = batch.items[next_];
    consume(batch, item);
    if (item.conn != 0 && --items_by_connection_.at(item.conn) == 0) items_by_connection_.erase(item.conn);
    if (++next_ < batch.items.size()) return;
    next_ = 0;
    bytes_ -= bytes_of(batch);
    batches_.pop_front();
  }

 private:
  static std::size_t bytes_of(const stream_batch& batch) {
    auto bytes = sizeof batch + batch.bytes.size() + batch.text.size() + batch.state_bytes +
                 batch.items.size() * sizeof(stream_item) + batch.acls.size() * sizeof(tree::acl_ref) +
                 batch.change_acls.size() * sizeof(commit::path_acl);
    for (const auto& transaction : batch.transactions) bytes += transaction.payload.size();
    return bytes;
  }

  std::deque<stream_batch> batches_;
  std::size_t next_ = 0;  ///< among the items of the first batch
  std::size_t bytes_ = 0;
  std::unordered_map<conn_id, std::size_t> items_by_connection_;
};

}  // namespace troupe::watch
