#pragma once
/// Finds where a restore to a time ends. Transactions have the time of their leader's clock, which can go back.

#include "base/clock.hpp"
#include "base/hex.hpp"
#include "cluster/members/members_record.hpp"
#include "persistence/backup/operations/new_timeline.hpp"

namespace troupe::backup {

class time_limit {
 public:
  explicit time_limit(std::optional<std::int64_t> time_ms) : time_ms_(time_ms) {}

  /// For each record after the restored tree, in zxid order.
  void add_left_out(const log_record& record) {
    // The record that ends a membership change has the time at which the change began, and no restore keeps the members.
    if (!time_ms_ || members::read_members(record)) return;
    const auto record_ms = time_of(record);
    if (record_ms != 0 && record_ms <= *time_ms_) last_earlier_ = std::max(last_earlier_, record.zxid);
  }

  /// Only the operator can tell whether a clock was ahead before, or behind afterwards. A guess would lose writes, or bring back the
  /// very mistake that the restore is to undo.
  void require_unambiguous(zxid_t restored) const {
    if (last_earlier_ <= restored) return;
    throw ambiguous_time("the time " + utc_text(*time_ms_) +
                         " is ambiguous, because a leader's clock went back: the transaction after " +
                         to_hex(restored) + " has a later time, but " + to_hex(last_earlier_) +
                         " does not. Compare them with `troupe log`, and name a zxid: --to-zxid=" +
                         to_hex(last_earlier_) + " if a clock was ahead, or --to-zxid=" + to_hex(restored) +
                         " if a clock was behind (for undelete: --at with the next zxid)");
  }

 private:
  std::optional<std::int64_t> time_ms_;
  zxid_t last_earlier_ = 0;
};

}  // namespace troupe::backup
