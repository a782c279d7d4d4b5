#include "cluster/zab/log_window.hpp"

#include <algorithm>
#include <stdexcept>
#include <string>

#include "base/assertion.hpp"

namespace troupe::zab {

namespace {

constexpr std::size_t record_overhead_bytes = 64;  // of a record in memory, besides its payload
std::size_t cost(const log_record& record) { return record.payload.size() + record_overhead_bytes; }

}  // namespace

log_window::log_window(node_id self, const log_state& found, zxid_t applied, std::size_t window_bytes,
                       std::size_t chunk_bytes)
    : self_(self),
      window_bytes_(window_bytes),
      chunk_bytes_(chunk_bytes),
      last_(found.last),
      durable_(found.last),
      committed_(std::max(applied, found.committed)),
      delivered_(applied),
      window_after_(found.last) {
  if (found.base > found.last || applied < found.base || applied > found.last)
    throw std::runtime_error("the log (after " + std::to_string(found.base) + ", up to " + std::to_string(found.last) +
                             ") does not fit the checkpoint at " + std::to_string(applied));
  assert_that(committed_ <= last_, "the commit point is in the log",
              {{"commit point", committed_}, {"end of the log", last_}});
}

// ---- what changes the log on disk

std::uint64_t log_window::persist(persist_op op, std::int64_t now_ms, effects& fx) {
  if (fx.persist.empty()) {
    fx.persist_token = ++issued_;
    pending_.push_back({issued_, last_, now_ms, appended_bytes_});
  }
  assert_that(fx.persist_token == issued_, "all that one step writes goes to the disk under the last token",
              {{"token", fx.persist_token}, {"last token", issued_}});
  fx.persist.push_back(std::move(op));
  return issued_;
}

std::uint64_t log_window::append(const log_records& records, std::int64_t now_ms, effects& fx) {
  if (records.empty()) return issued_;
  auto* open = fx.persist.empty() ? nullptr : std::get_if<append_records>(&fx.persist.back());
  if (open)
    open->records.insert(open->records.end(), records.begin(), records.end());
  else
    persist(append_records{records}, now_ms, fx);
  for (auto& record : records) {
    assert_that(record.zxid > last_, "a record is appended above the last one",
                {{"appended", record.zxid}, {"last", last_}});
    last_ = record.zxid;
    window_size_ += cost(record);
    appended_bytes_ += cost(record);
    window_.push_back(record);
  }
  pending_.back().last = last_;
  pending_.back().appended_bytes = appended_bytes_;
  shrink_window();
  return issued_;
}

/// Records that wait for the disk stay. They are in memory anyway, and reading them back would wait for the disk.
void log_window::shrink_window() {
  while (window_size_ > window_bytes_ && window_.size() > 1 && window_.front().zxid <= durable_) {
    window_size_ -= cost(window_.front());
    window_after_ = window_.front().zxid;
    window_.pop_front();
  }
}

void log_window::truncate(zxid_t to, zxid_t position, std::int64_t now_ms, effects& fx) {
  assert_that(position >= delivered_, "what was delivered is never truncated",
              {{"truncated to", position}, {"delivered", delivered_}});
  cut_window(position);
  cut(position);
  persist(truncate_after{to}, now_ms, fx);
}

std::uint64_t log_window::reset(zxid_t base, std::int64_t now_ms, effects& fx) {
  window_.clear();
  window_size_ = 0;
  cut(0);
  last_ = base;
  window_after_ = base;
  delivered_ = base;
  committed_ = std::max(committed_, base);
  persist(reset_log{base}, now_ms, fx);
  pending_.back().last = base;
  return issued_;
}

/// What the log loses can no longer be confirmed by writes that are under way, nor found by reads that are.
void log_window::cut(zxid_t position) {
  last_ = position;
  durable_ = std::min(durable_, position);
  for (auto& write : pending_) write.last = std::min(write.last, position);
  own_reading_ = 0;
}

void log_window::cut_window(zxid_t position) {
  while (!window_.empty() && window_.back().zxid > position) {
    window_size_ -= cost(window_.back());
    window_.pop_back();
  }
  window_after_ = std::min(window_after_, position);
  if (window_.empty()) window_after_ = position;
}

void log_window::on_durable(std::uint64_t token) {
  assert_that(token <= issued_, "the disk confirms only what it was given",
              {{"token", token}, {"last token", issued_}});
  confirmed_ = std::max(confirmed_, token);
  while (!pending_.empty() && pending_.front().token <= token) {
    durable_ = std::max(durable_, pending_.front().last);
    synced_bytes_ = pending_.front().appended_bytes;
    pending_.pop_front();
  }
  shrink_window();
}

std::size_t log_window::lag_bytes() const {
  const auto uncommitted = std::partition_point(pending_.begin(), pending_.end(),
                                                [&](const pending_write& write) { return write.last <= committed_; });
  return uncommitted == pending_.begin() ? 0 : std::prev(uncommitted)->appended_bytes - synced_bytes_;
}

std::optional<std::int64_t> log_window::oldest_pending_ms() const {
  if (pending_.empty()) return std::nullopt;
  return pending_.front().since_ms;
}

// ---- what learners are sent out of memory

std::deque<log_record>::const_iterator log_window::above(zxid_t zxid) const {
  return std::upper_bound(window_.begin(), window_.end(), zxid,
                          [](zxid_t wanted, const log_record& record) { return wanted < record.zxid; });
}

zxid_t log_window::position(zxid_t zxid) const {
  auto next = above(zxid);
  return next == window_.begin() ? window_after_ : std::prev(next)->zxid;
}

log_records log_window::slice(zxid_t after, std::size_t max_bytes) const {
  log_records out;
  std::size_t bytes = 0;
  for (auto record = above(after); record != window_.end(); ++record) {
    bytes += cost(*record);
    if (!out.empty() && bytes > max_bytes) break;
    out.push_back(*record);
  }
  return out;
}

// ---- what the commit decision lets out

zxid_t log_window::deliverable() const {
  if (committed_ <= durable_) return committed_;
  const bool runs_ahead = max_lag_bytes_ && lag_bytes() <= *max_lag_bytes_;
  return runs_ahead ? std::min(committed_, last_) : durable_;
}

void log_window::emit(log_record record, effects& fx) {
  delivered_ = record.zxid;
  auto* open = fx.local.empty() ? nullptr : std::get_if<zab::deliver>(&fx.local.back());
  if (!open) open = &std::get<zab::deliver>(fx.local.emplace_back(zab::deliver{}));
  open->committed.push_back(std::move(record));
}

void log_window::deliver(effects& fx) {
  const auto target = deliverable();
  if (delivered_ >= target || own_reading_) return;
  if (!in_memory(delivered_)) {
    own_reading_ = new_serial();
    // The read waits for the writes before it. If it returned less than those add, delivery would fall back for as long as the load
    // lasts, and the log could not be trimmed.
    const auto unsynced_bytes = appended_bytes_ - synced_bytes_;
    fx.log_reads.push_back({self_, delivered_, chunk_bytes_ + unsynced_bytes, own_reading_});
    return;
  }
  for (auto record = above(delivered_); record != window_.end() && record->zxid <= target; ++record) emit(*record, fx);
}

void log_window::on_log_read(const read_log& read, zab_peer::log_read_result result, effects& fx) {
  if (!own_reading_ || read.serial != own_reading_) return;  // the log was cut since, or it was no read of ours
  own_reading_ = 0;
  if (result.position != delivered_ || result.records.empty()) {
    fx.fatal = "the log has no records after the delivered zxid " + std::to_string(delivered_) +
               " though it should go up to " + std::to_string(durable_) +
               ": move the data directory away and start the node again: it copies the state from its ensemble";
    return;
  }
  const auto target = deliverable();
  for (auto& record : result.records)
    if (record.zxid > delivered_ && record.zxid <= target) emit(std::move(record), fx);
  deliver(fx);
}

}  // namespace troupe::zab
