#pragma once
/// The epochs that a history has passed through.
///
/// Clones and snapshots use the same zxids for different transactions. So from feature level 7 on, a leader draws a random *epoch id*
/// and writes it into each of its transactions. A leader has only one log, so a zxid together with its epoch id identifies a transaction
/// and everything before it. cluster/members/history_relation.hpp compares two chains.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "schema/ids.hpp"

namespace troupe {

/// 0: the transaction was written below feature level 7.
using epoch_id = std::uint32_t;

/// Consecutive transactions of one leader.
struct epoch_span {
  epoch_id id = 0;
  zxid_t first = 0;
  zxid_t last = 0;

  bool operator==(const epoch_span&) const = default;
};

class epoch_chain {
 public:
  /// Older epochs are forgotten. An epoch without a transaction takes no room.
  static constexpr std::size_t max_spans = 256;

  /// Oldest first. The history has no transaction between two spans. Nothing is known of the time before the first.
  const std::vector<epoch_span>& spans() const { return spans_; }
  bool empty() const { return spans_.empty(); }
  zxid_t last() const { return empty() ? 0 : spans_.back().last; }
  epoch_id last_id() const { return empty() ? 0 : spans_.back().id; }

  bool can_append(const epoch_span& next) const { return last() < next.first && next.first <= next.last; }
  void append(zxid_t zxid, epoch_id id) { append({id, zxid, zxid}); }
  void append(const epoch_span& next) {
    if (!empty() && last_id() == next.id && epoch_of(last()) == epoch_of(next.first)) {
      spans_.back().last = next.last;
      return;
    }
    if (spans_.size() == max_spans) spans_.erase(spans_.begin());
    spans_.push_back(next);
  }

  /// The chain as it was after this transaction.
  epoch_chain up_to(zxid_t zxid) const {
    epoch_chain earlier;
    for (const auto& span : spans_)
      if (span.first <= zxid) earlier.spans_.push_back({span.id, span.first, std::min(span.last, zxid)});
    return earlier;
  }

  bool operator==(const epoch_chain&) const = default;

 private:
  std::vector<epoch_span> spans_;
};

}  // namespace troupe
