#include "persistence/log/log_reading.hpp"

#include <algorithm>
#include <cstring>

#include "persistence/lmdb/row_prefetch.hpp"
#include "persistence/log/record_order.hpp"

namespace troupe::persistence {

namespace {

using mapped_records = std::vector<std::pair<zxid_t, std::string_view>>;

/// All payloads share one allocation.
log_records copied_together(const mapped_records& found) {
  const auto words_of = [](std::string_view payload) { return (payload.size() + 7) / 8; };
  std::size_t words = 0;
  for (const auto& [zxid, payload] : found) words += words_of(payload);
  const auto buffer = std::make_shared_for_overwrite<std::uint64_t[]>(words + 1);
  auto* at = buffer.get();
  log_records out;
  out.reserve(found.size());
  for (const auto& [zxid, payload] : found) {
    if (!payload.empty()) std::memcpy(at, payload.data(), payload.size());
    out.push_back({zxid, shared_bytes(buffer, reinterpret_cast<const char*>(at), payload.size())});
    at += words_of(payload);
  }
  return out;
}

}  // namespace

void note_touched(table_store& env, std::atomic<std::size_t>& touched, std::size_t bytes) {
  touched += bytes;
  if (touched <= drop_resident_every) return;
  touched = 0;
  env.drop_resident();
}

std::string_view verified_payload(const table_store& env, zxid_t zxid, std::string_view value) {
  if (auto what = flaw_of(zxid, value); !what.empty()) rotten(env, zxid, what);
  return value.substr(record_header_bytes);
}

void require_no_hole(const table_store& env, zxid_t last, zxid_t next, std::string_view payload) {
  if (!continues(last, next, payload))
    rotten(env, next, "does not follow " + zxid_text(last) + ": records between them are missing");
}

void rotten(const table_store& env, zxid_t zxid, const std::string& what) {
  throw data_damage(env.file().string() + ": record " + zxid_text(zxid) + " " + what);
}

lmdb_log::reading::reading(lmdb_log& log, zxid_t after, std::size_t max_bytes, bool ends_here)
    : env_(log.env_),
      touched_(log.touched_),
      txn_(env_->begin(table_txn::mode::read)),
      base_(log.state().base),
      last_(log.now_.state.last),
      after_(after),
      max_bytes_(max_bytes),
      ends_here_(ends_here) {}

zxid_t lmdb_log::reading::before(const record_cursor* place) const {
  record_cursor other(*txn_, base_);
  const bool found = place != nullptr ? other.at_or_after(place->key()) && other.prev() : other.last();
  return found ? std::max(other.zxid(), base_) : base_;
}

zab::zab_peer::log_read_result lmdb_log::reading::finish() {
  zab::zab_peer::log_read_result out;
  record_cursor cursor(*txn_, base_);
  bool any = cursor.at_or_after(static_cast<std::uint64_t>(after_));
  if (any && cursor.zxid() == after_) {
    out.position = after_;
    any = cursor.next();
  } else {
    out.position = before(any ? &cursor : nullptr);
    if (after_ == last_ && out.position != last_) rotten(*env_, last_, "is missing");
  }

  mapped_records found;  // the values stay where they are while the transaction lives
  std::size_t bytes = 0;
  auto last = out.position;
  row_prefetch ahead;
  // A flush may have committed records after `last_`. The journal serves those until the flush has ended.
  for (; any && last != last_ && (found.empty() || bytes < max_bytes_); any = cursor.next()) {
    const auto zxid = cursor.zxid();
    ahead.before(cursor.value());
    const auto payload = verified_payload(*env_, zxid, cursor.value());
    require_no_hole(*env_, last, zxid, payload);
    if (!found.empty() && bytes + payload.size() > max_bytes_) break;  // peers refuse a frame with two large ones
    found.emplace_back(zxid, payload);
    bytes += payload.size() + record_header_bytes;
    last = zxid;
  }
  if (!any && last != last_) rotten(*env_, last_, "is missing");
  out.at_end = last == last_ && ends_here_;
  out.records = copied_together(found);
  note_touched(*env_, *touched_, bytes);
  return out;
}

}  // namespace troupe::persistence
