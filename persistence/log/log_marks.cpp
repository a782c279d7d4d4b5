#include "persistence/log/log_marks.hpp"

#include <algorithm>

namespace troupe::persistence {

log_marks::log_marks(log_retention r, const log_store& log)
    : retained_records_(static_cast<std::int64_t>(r.records)),
      retained_bytes_(static_cast<std::int64_t>(r.bytes)),
      share_bytes_(static_cast<std::int64_t>(std::min(r.bytes, r.share_bytes))),
      step_records_(static_cast<std::int64_t>(r.step)),
      step_bytes_(std::max<std::int64_t>(share_bytes_ / 64, 1)) {
  auto end = log.last_but(0, 0);
  // Only the limit on bytes may trim what the backups lack. Counting bytes reads the log and delays the start, so it ends after
  // the retained records. If those are within the limit, the bytes count from this start on.
  const auto beyond_bytes = r.is_archived ? log.last_but(r.records, r.bytes) : 0;
  if (beyond_bytes != end && beyond_bytes > log.last_but(r.records, SIZE_MAX))
    marks_.push_back({-retained_records_, -retained_bytes_, beyond_bytes});
  const auto unneeded = log.last_but(r.records, std::min(r.bytes, r.share_bytes));
  if (unneeded != 0 && unneeded != end) marks_.push_back({-retained_records_, 0, unneeded});
  if (end) marks_.push_back({0, 0, end});
}

void log_marks::appended(const log_records& list) {
  if (list.empty()) return;
  records_ += static_cast<std::int64_t>(list.size());
  for (auto& r : list) bytes_ += static_cast<std::int64_t>(stored_bytes(r));
  if (marks_.empty() || records_ - marks_.back().records >= step_records_ ||
      bytes_ - marks_.back().bytes >= step_bytes_)
    marks_.push_back({records_, bytes_, list.back().zxid});
}

void log_marks::truncated(zxid_t last) {
  while (!marks_.empty() && marks_.back().zxid > last) marks_.pop_back();
}

zxid_t log_marks::trim(zxid_t checkpoint, bool all, zxid_t backed_up) {
  zxid_t upto = 0;
  auto behind = [&](const mark& m) {
    if (all || m.bytes + retained_bytes_ <= bytes_) return true;
    return (m.records + retained_records_ <= records_ || m.bytes + share_bytes_ <= bytes_) && m.zxid <= backed_up;
  };
  while (!marks_.empty() && behind(marks_.front()) && marks_.front().zxid <= checkpoint) {
    upto = marks_.front().zxid;
    marks_.pop_front();
  }
  return upto;
}

}  // namespace troupe::persistence
