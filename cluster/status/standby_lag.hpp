#pragma once
/// How old the writes can be that a recovery from this node would lose. The node measures that itself, from its leader's reports, so
/// the figure needs no common clock and is still there when the leader's site is gone.

#include <cstdint>
#include <optional>

#include "schema/ids.hpp"

namespace troupe::status {

class standby_lag {
 public:
  /// At `at_ms`, the leader had committed nothing after `committed`.
  void on_leader_report(zxid_t committed, std::int64_t at_ms) {
    latest_ = {committed, at_ms};
    if (!awaited_) awaited_ = latest_;
  }

  /// An upper limit. -1: the node has not caught up since its start.
  std::int64_t measure_ms(zxid_t logged, std::int64_t now_ms) {
    if (awaited_ && logged >= awaited_->committed) {
      complete_at_ms_ = logged >= latest_.committed ? latest_.at_ms : awaited_->at_ms;
      awaited_.reset();
    }
    return complete_at_ms_ ? now_ms - *complete_at_ms_ : -1;
  }

 private:
  struct position {
    zxid_t committed;
    std::int64_t at_ms;
  };

  position latest_{};
  std::optional<position> awaited_;  ///< Under steady writes, the log may never reach `latest_`.
  std::optional<std::int64_t> complete_at_ms_;
};

}  // namespace troupe::status
