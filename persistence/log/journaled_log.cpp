#include "persistence/log/journaled_log.hpp"

#include <algorithm>
#include <utility>

#include "persistence/log/record_order.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {
/// So many times `flush_bytes` may wait for a background flush. Beyond that, writes wait for LMDB.
constexpr std::size_t flushes_in_memory = 4;
}  // namespace

journaled_log::journaled_log(journaled_log_settings s, medium& on)
    : settings_(std::move(s)),
      medium_(on),
      file_(settings_.directory / "journal"),
      lmdb_({.directory = settings_.directory,
             .map_size_bytes = settings_.map_size_bytes,
             .journaled = true,
             .mendable = settings_.mendable},
            on) {
  recover();
  for (auto& lane : lanes_) lane.descriptor = medium_.open(file_, medium::mode::write);
}

// All that was acknowledged is on disk already: this only spares the next start the replay.
journaled_log::~journaled_log() {
  try {
    if (guarded_.stopped() || waiting_.empty())
      lmdb_.end_flush();  // it must not write after the log is closed
    else
      to_lmdb({});
  } catch (const std::exception&) {
  }
}

void journaled_log::recover() {
  auto place = (settings_.directory / "data.mdb").string();
  auto last = lmdb_.state().last;
  if (lmdb_.journal().id != 0) {
    journal_ = std::make_unique<journal>(file_, lmdb_.journal(), medium_);
    waiting_ = journal_->recover();
    place = journal_->place();
    for (auto& r : waiting_) {
      if (!continues(last, r.zxid, r.payload.view()))
        throw data_damage(file_.string() + ": record " + zxid_text(r.zxid) + " does not follow " + zxid_text(last));
      last = r.zxid;
    }
  }
  lmdb_.check_high_water(last, place);
  // Only now the mark: a block that is read here may be in the kernel alone.
  const bool has_dropped_blocks = journal_ && journal_->has_dropped_blocks();
  if (has_dropped_blocks) journal_->pass_over_dropped();
  if (!waiting_.empty()) {
    to_lmdb({});
  } else if (has_dropped_blocks) {
    lmdb_.write({}, journal_->mark());
    journal_->restart();
  }
  lmdb_.acknowledged(last);
  if (journal_ && journal_->mark().size_bytes == journal::file_bytes(settings_.journal_bytes)) return;
  // While there is none, LMDB has no mark: a crash in between leaves a file that nobody believes.
  lmdb_.write({}, journal_mark{});
  journal_ = std::make_unique<journal>(journal::create(file_, settings_.journal_bytes, medium_));
  lmdb_.write({}, journal_->mark());
}

zab::log_state journaled_log::state() const {
  auto s = lmdb_.state();
  if (!waiting_.empty()) s.last = waiting_.back().zxid;
  return s;
}

zxid_t journaled_log::unfinished_install() const { return waiting_.empty() ? lmdb_.unfinished_install() : 0; }
bool journaled_log::trim_pending() const { return !waiting_.empty() || lmdb_.trim_pending(); }
zxid_t journaled_log::last_but(std::size_t records, std::size_t bytes) const {
  for (auto r = waiting_.rbegin(); r != waiting_.rend(); ++r) {
    if (records == 0 || bytes == 0) return r->zxid;
    --records, bytes -= std::min(bytes, stored_bytes(*r));
  }
  return lmdb_.last_but(records, bytes);
}
std::size_t journaled_log::size_bytes() const { return lmdb_.size_bytes() + journal_->mark().size_bytes; }
std::size_t journaled_log::reusable_bytes() const { return lmdb_.reusable_bytes(); }

std::optional<std::string> journaled_log::compact() {
  end_flush();
  return guarded_([&] { return lmdb_.compact(); });
}

void journaled_log::write(std::span<const zab::persist_op> ops) {
  guarded_([&] {
    for (auto& lane : lanes_) lane.sequence = 0;  // This write covers their blocks, and may truncate their records.
    if (!to_journal(ops)) return to_lmdb(ops);
    journal_->sync();
    lmdb_.acknowledged(waiting_.back().zxid);
  });
}

syncs_in_background::sync_job journaled_log::begin_write(std::span<const zab::persist_op> ops, std::size_t lane) {
  return guarded_([&]() -> sync_job {
    auto& taken = lanes_.at(lane);
    if (taken.sequence != 0) throw std::logic_error("log: a second write in lane " + std::to_string(lane));
    if (!to_journal(ops)) return nullptr;
    taken.sequence = journal_->mark().covered;
    taken.last = waiting_.back().zxid;
    return [descriptor = taken.descriptor] { descriptor->sync(); };
  });
}

void journaled_log::end_write(std::size_t lane) {
  guarded_([&] {
    auto& ended = lanes_.at(lane);
    if (ended.sequence == 0) return;
    journal_->on_synced(std::exchange(ended.sequence, 0));
    // A trim may have committed later records to LMDB meanwhile, and the high-water mark must not fall.
    lmdb_.acknowledged(std::max(ended.last, lmdb_.state().last));
  });
}

std::shared_ptr<log_flush> journaled_log::begin_flush(when wanted) {
  return guarded_([&]() -> std::shared_ptr<log_flush> {
    if (lmdb_.is_flushing()) return nullptr;
    const bool is_due = waiting_bytes_ >= settings_.flush_bytes || journal_->is_half_full();
    if (wanted == when::due ? !is_due : !trim_pending()) return nullptr;
    flushing_records_ = waiting_.size();
    flushing_bytes_ = waiting_bytes_;
    return lmdb_.begin_flush(waiting_, journal_->mark_in_place());
  });
}

void journaled_log::end_flush() {
  guarded_([&] {
    if (!lmdb_.end_flush()) return;
    journal_->release(lmdb_.journal());
    waiting_.erase(waiting_.begin(), waiting_.begin() + static_cast<std::ptrdiff_t>(flushing_records_));
    waiting_bytes_ -= flushing_bytes_;
  });
}

bool journaled_log::has_room(std::size_t bytes, std::size_t block_bytes) const {
  const auto limit_bytes = settings_.flush_bytes * flushes_in_memory;
  return waiting_bytes_ + bytes <= limit_bytes && journal_->fits(block_bytes);
}

bool journaled_log::to_journal(std::span<const zab::persist_op> ops) {
  if (lmdb_.flush_has_run()) end_flush();  // no write is acknowledged after a failed flush
  std::size_t records = 0, payload = 0;
  for (auto& op : ops) {
    auto* a = std::get_if<zab::append_records>(&op);
    if (!a) return false;
    records += a->records.size();
    for (auto& r : a->records) payload += r.payload.size();
  }
  auto bytes = payload + records * sizeof(log_record);
  auto block = journal::block_bytes(records, payload);
  if (records == 0 || bytes > settings_.flush_bytes) return false;  // a large write is not worth writing twice
  if (!has_room(bytes, block)) end_flush();
  if (!has_room(bytes, block)) return false;
  auto last = state().last;
  auto before = waiting_.size();
  for (auto& op : ops)
    for (auto& r : std::get<zab::append_records>(op).records) {
      if (!follows(last, r.zxid))
        throw std::logic_error("log: " + zxid_text(r.zxid) + " appended after " + zxid_text(last));
      last = r.zxid;
      waiting_.push_back(r);
    }
  journal_->write(std::span(waiting_).subspan(before), block);
  waiting_bytes_ += bytes;
  return true;
}

void journaled_log::to_lmdb(std::span<const zab::persist_op> ops) {
  end_flush();
  if (waiting_.empty() && ops.empty()) return lmdb_.write(ops);
  std::vector<zab::persist_op> all;
  all.reserve(ops.size() + 1);
  all.push_back(zab::append_records{std::move(waiting_)});
  all.insert(all.end(), ops.begin(), ops.end());
  lmdb_.write(all, ops.empty() ? journal_->mark() : journal_->pass_over());
  journal_->restart();
  // The room of the list is used again.
  waiting_ = std::move(std::get<zab::append_records>(all.front()).records);
  waiting_.clear(), waiting_bytes_ = 0;
}

zab::zab_peer::log_read_result journaled_log::read(zxid_t after, std::size_t max_bytes) {
  return guarded_([&] {
    zab::zab_peer::log_read_result out;
    if (waiting_.empty() || after < waiting_.front().zxid) out = lmdb_.read(after, max_bytes);
    if (!waiting_.empty() && (after >= waiting_.front().zxid || out.at_end)) read_waiting(after, max_bytes, out);
    return out;
  });
}

std::unique_ptr<log_reading> journaled_log::begin_read(zxid_t after, std::size_t max_bytes) {
  return guarded_([&] { return lmdb_.begin_read(after, max_bytes, waiting_.empty()); });
}

void journaled_log::read_waiting(zxid_t after, std::size_t max_bytes, zab::zab_peer::log_read_result& out) const {
  const auto later = [](zxid_t zxid, const log_record& r) { return zxid < r.zxid; };
  auto next = std::upper_bound(waiting_.begin(), waiting_.end(), after, later);
  if (next != waiting_.begin()) out.position = std::prev(next)->zxid;
  std::size_t bytes = 0;
  for (const auto& r : out.records) bytes += stored_bytes(r);
  for (; next != waiting_.end(); ++next) {
    // Peers refuse a frame with two large ones.
    if (!out.records.empty() && bytes + stored_bytes(*next) > max_bytes) break;
    out.records.push_back(*next);
    bytes += stored_bytes(*next);
  }
  out.at_end = next == waiting_.end();
}

zab::zab_peer::found_records journaled_log::find(std::span<const zxid_t> zxids, std::size_t max_bytes) {
  return guarded_([&] {
    if (!waiting_.empty()) to_lmdb({});
    return lmdb_.find(zxids, max_bytes);
  });
}

void journaled_log::trim(zxid_t upto) {
  guarded_([&] {
    if (!waiting_.empty() && upto >= waiting_.front().zxid) to_lmdb({});
    lmdb_.trim(upto);
  });
}

}  // namespace troupe::persistence
