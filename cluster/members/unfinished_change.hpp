#pragma once
/// Whether a node has yet to see the commit of a membership change. The membership itself changes as soon as a record is logged.

#include <utility>

#include "schema/ids.hpp"

namespace troupe::members {

class unfinished_change {
 public:
  /// `is_pending`: the last record of the change is not in the log yet.
  void update(bool is_pending, zxid_t last_logged, zxid_t delivered) {
    if (std::exchange(is_pending_, is_pending)) awaited_ = last_logged;
    if (delivered >= awaited_) awaited_ = 0;
  }
  bool is_open() const { return is_pending_ || awaited_ != 0; }

 private:
  bool is_pending_ = false;
  zxid_t awaited_ = 0;
};

}  // namespace troupe::members
