#pragma once
/// A read of committed records from the transaction log, and its result.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "cluster/commit/path_acls.hpp"
#include "cluster/log_record.hpp"
#include "schema/ids.hpp"

namespace troupe::commit {

/// -> log writer: records after `after` up to `upto`, both committed.
struct past_records_wanted {
  std::uint64_t serial = 0;
  conn_id conn = 0;
  zxid_t after = 0;
  zxid_t upto = 0;
};

/// The first of the wanted records, or `too_old`: the log begins after `base`, which is above `after`.
struct past_records {
  past_records_wanted what;
  log_records records;
  bool too_old = false;
  zxid_t base = 0;
  /// One entry per record, from commit_processor::add_acls. Empty if no ACL restricts any of the records.
  std::vector<path_acls> acls{};

  /// Ends the records before the first one that is larger. If that is the first, it counts as trimmed.
  void leave_out_larger_than(std::size_t bytes) {
    const auto large = std::ranges::find_if(records, [&](const log_record& one) { return one.payload.size() > bytes; });
    if (large == records.end()) return;
    too_old = large == records.begin();
    if (too_old) base = large->zxid;
    records.erase(large, records.end());
    acls.resize(std::min(acls.size(), records.size()));
  }
};

}  // namespace troupe::commit
