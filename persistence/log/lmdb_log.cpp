#include "persistence/log/lmdb_log.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/crc32c.hpp"
#include "persistence/lmdb/read_ahead.hpp"
#include "persistence/lmdb/row_prefetch.hpp"
#include "persistence/log/lmdb_flush.hpp"
#include "persistence/log/log_reading.hpp"
#include "persistence/log/log_transaction.hpp"
#include "persistence/log/members_row.hpp"
#include "persistence/log/record_order.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

/// A write of more than this leaves LMDB with page buffers that are worth getting rid of.
constexpr std::size_t log_reopen_after = std::size_t{32} << 20;

/// A hole in the log of more records is none that others are asked to fill.
constexpr zxid_t most_missing = 10'000;

std::size_t bytes_of(std::span<const zab::persist_op> ops) {
  std::size_t n = 0;
  for (auto& op : ops)
    if (auto* a = std::get_if<zab::append_records>(&op))
      for (auto& r : a->records) n += r.payload.size() + 64;
  return n;
}

/// Without a look at the records between: within an epoch zxids count them. False: there are not so many.
bool skip_back(record_cursor& at, std::size_t records) {
  for (;;) {
    const auto from = at.key();
    const auto in_epoch = std::min<std::uint64_t>(records, counter_of(static_cast<zxid_t>(from)));
    if (!at.at_or_after(from - in_epoch)) return false;
    records -= std::min(in_epoch, from - at.key());
    if (records == 0) return true;
    if (!at.prev()) return false;
    --records;
  }
}

std::optional<std::string_view> intact_payload(const record_cursor& at) {
  if (!flaw_of(at.zxid(), at.value()).empty()) return std::nullopt;
  return at.value().substr(record_header_bytes);
}

/// A record whose row is lost counts too, if the next record shows that it was there.
bool has_or_has_lost(record_cursor& at, zxid_t zxid) {
  if (!at.at_or_after(static_cast<std::uint64_t>(zxid))) return false;
  if (at.zxid() == zxid) return true;
  const auto previous = zxid_before(at.zxid(), intact_payload(at).value_or(""));
  return counter_of(zxid) != 0 && epoch_of(previous) == epoch_of(zxid) && zxid <= previous;
}

}  // namespace

bool lmdb_log::position::operator==(const position& o) const {
  return state.accepted_epoch == o.state.accepted_epoch && state.current_epoch == o.state.current_epoch &&
         state.base == o.state.base && state.last == o.state.last && install == o.install && leftovers == o.leftovers;
}

lmdb_log::lmdb_log(lmdb_log_settings s, medium& on)
    : settings_(std::move(s)),
      env_(on.open_tables(settings_.directory, settings_.map_size_bytes, {"records", "epochs"})),
      high_water_(settings_.directory, on) {
  read_ahead(*env_, true);  // it is written, read and trimmed in the order of its records
  refresh();
  if (!settings_.journaled) check_high_water(now_.state.last, env_->file().string());
  if (!settings_.journaled) acknowledged(now_.state.last);
  on.sync_directory(settings_.directory);
}

void lmdb_log::recover(table_txn& txn) {
  now_ = {};
  journal_ = {};
  if (auto v = txn.get(table_epochs, key_epochs)) {
    std::uint32_t crc;
    if (v->size() == epochs_bytes) std::memcpy(&crc, v->data(), 4);
    if (v->size() != epochs_bytes || crc != crc32c(v->substr(4)))
      throw data_damage(env_->file().string() + ": the record of the epochs is corrupt");
    std::memcpy(&now_.state.accepted_epoch, v->data() + 4, 4);
    std::memcpy(&now_.state.current_epoch, v->data() + 8, 4);
    std::memcpy(&now_.state.base, v->data() + 16, 8);
    std::memcpy(&now_.install, v->data() + 24, 8);
  }
  read_journal_mark(txn);
  if (auto v = txn.get(table_epochs, key_members)) {
    auto kept = decode_members(*v);
    if (!kept) throw data_damage(env_->file().string() + ": the membership record is corrupt");
    now_.state.members = std::move(*kept);
  }
  record_cursor c(txn, now_.state.base);
  now_.state.last = now_.state.base;
  if (c.last()) {
    if (c.key() > INT64_MAX) rotten(*env_, c.zxid(), "is corrupt (its epoch is out of range)");
    if (!settings_.mendable) verified_payload(*env_, c.zxid(), c.value());
    now_.state.last = std::max(now_.state.base, c.zxid());
    now_.leftovers = c.first() && c.zxid() <= now_.state.base;
  }
  trim_to_ = now_.state.base;
}

void lmdb_log::refresh() {
  // After a compaction, the old file's mark no longer says which blocks of the journal are valid.
  const bool is_outdated = env_->is_outdated();
  const auto journal_id = journal_.id;
  if (is_outdated) env_->reopen();
  recover(*env_->begin(table_txn::mode::read));
  if (is_outdated && journal_id != 0 && journal_.id != journal_id)
    throw storage_error(env_->file().string() + ": was replaced by another log while it was read; try again");
}

bool lmdb_log::walk(zxid_t from, const std::function<bool(const log_record&)>& f) {
  auto txn = env_->begin(table_txn::mode::read);
  recover(*txn);
  record_cursor c(*txn, state().base);
  bool any = c.at_or_after(static_cast<std::uint64_t>(from));
  const bool found = any && c.zxid() == from;
  if (!found && from != now_.state.base) return false;
  auto last = from;
  for (bool first = found; any; any = c.next(), first = false) {
    const auto zxid = c.zxid();
    const auto payload = verified_payload(*env_, zxid, c.value());
    if (!first) require_no_hole(*env_, last, zxid, payload);
    if (!f({zxid, shared_bytes::copy_of(payload)})) break;
    note_touched(*env_, *touched_, c.value().size());
    last = zxid;
  }
  return true;
}

void lmdb_log::read_journal_mark(table_txn& txn) {
  auto v = txn.get(table_epochs, key_journal);
  if (!v) return;
  std::uint32_t crc;
  if (v->size() == journal_mark_bytes) std::memcpy(&crc, v->data(), 4);
  if (v->size() != journal_mark_bytes || crc != crc32c(v->substr(4)))
    throw data_damage(env_->file().string() + ": the record of the journal position is corrupt");
  std::memcpy(&journal_.start_page, v->data() + 4, 4);
  std::memcpy(&journal_.id, v->data() + 8, 8);
  std::memcpy(&journal_.covered, v->data() + 16, 8);
  std::memcpy(&journal_.size_bytes, v->data() + 24, 8);
}

void lmdb_log::check_high_water(zxid_t last, const std::string& place) const {
  auto file = (settings_.directory / "high-water").string();
  auto used = last != 0 || now_.state.accepted_epoch != 0 || now_.install != 0;
  if (!high_water_.exists() && used)
    throw data_damage(file + ": missing; without this file the transaction log cannot be verified as complete");
  auto mark = high_water_.value();
  if (mark.last > last) {
    auto lost = epoch_of(mark.last) == epoch_of(last)
                    ? std::to_string(counter_of(mark.last) - counter_of(last)) + " transactions"
                    : std::to_string(counter_of(mark.last)) + " transactions or more";
    throw data_damage(place + ": lost " + lost + ": it ends at " + zxid_text(last) + ", but " + zxid_text(mark.last) +
                      " was on disk before (" + file + ")");
  }
  auto check = [&](const char* which, epoch_t found, epoch_t before) {
    if (before > found)
      throw data_damage(env_->file().string() + ": lost its last writes: the " + which + " epoch is " +
                        std::to_string(found) + ", but was " + std::to_string(before));
  };
  check("current", now_.state.current_epoch, mark.current_epoch);
  check("accepted", now_.state.accepted_epoch, mark.accepted_epoch);
}

void lmdb_log::acknowledged(zxid_t last) {
  high_water_.raise({last, now_.state.current_epoch, now_.state.accepted_epoch});
}

zab::log_state lmdb_log::state() const {
  auto s = now_.state;
  s.base = std::max(s.base, trim_to_);
  return s;
}

zxid_t lmdb_log::unfinished_install() const { return now_.install; }
bool lmdb_log::trim_pending() const { return now_.leftovers || trim_to_ > now_.state.base; }
std::size_t lmdb_log::size_bytes() const { return env_->used_bytes(); }
std::size_t lmdb_log::reusable_bytes() const { return env_->reusable_bytes(); }

std::optional<std::string> lmdb_log::compact() {
  return guarded_([&] {
    if (flush_) throw std::logic_error("log: a compaction during a flush");
    return env_->compact(no_progress);
  });
}

void lmdb_log::write(std::span<const zab::persist_op> ops) {
  guarded_([&] { write_unguarded(ops, journal_); });
}

void lmdb_log::write(std::span<const zab::persist_op> ops, const journal_mark& m) {
  guarded_([&] { write_unguarded(ops, m); });
}

void lmdb_log::write_unguarded(std::span<const zab::persist_op> ops, const journal_mark& mark) {
  if (flush_) throw std::logic_error("log: a write during a flush");
  if (ops.empty() && !trim_pending() && mark == journal_) return;
  auto bytes = bytes_of(ops);
  env_->ensure_room(bytes);
  auto next = now_;
  for (bool done = false; !done;) {
    next = now_;
    try {
      auto txn = env_->begin(table_txn::mode::write);
      writer w(*txn, env_->file(), next);
      w.apply(ops, trim_to_);
      if (mark != journal_) w.store_journal_mark(mark);
      if (next.state.last < high_water_.value().last)
        high_water_.lower({next.state.last, now_.state.current_epoch, now_.state.accepted_epoch});
      txn->commit();
      done = true;
    } catch (const map_full&) {
      env_->grow();
    }
  }
  now_ = next, journal_ = mark;
  trim_to_ = now_.state.base;
  acknowledged(now_.state.last);
  if (bytes > log_reopen_after) env_->reopen();
  note_touched(*env_, *touched_, bytes);
}

std::shared_ptr<log_flush> lmdb_log::begin_flush(log_records records, const journal_mark& mark) {
  return guarded_([&] {
    std::vector<zab::persist_op> ops;
    if (!records.empty()) ops.emplace_back(zab::append_records{std::move(records)});
    const auto bytes = bytes_of(ops);
    env_->ensure_room(bytes);
    flush_ = std::make_shared<flush>(*this, std::move(ops), mark, bytes);
    return flush_;
  });
}

bool lmdb_log::flush_has_run() const { return flush_ && flush_->has_run(); }

bool lmdb_log::end_flush() {
  const auto ended = std::exchange(flush_, nullptr);
  if (!ended) return false;
  try {
    auto committed = ended->close();
    if (!committed) return false;
    now_ = std::move(*committed);
    journal_ = ended->mark();
    return true;
  } catch (const map_full&) {
    env_->grow();
    return false;
  }
}

void lmdb_log::trim(zxid_t upto) {
  guarded_([&] {
    if (upto <= std::max(trim_to_, now_.state.base)) return;
    auto txn = env_->begin(table_txn::mode::read);
    if (record_cursor c(*txn, state().base); !has_or_has_lost(c, upto))
      throw std::logic_error("log: trim up to " + zxid_text(upto) + ", which is not in it; last is " +
                             zxid_text(now_.state.last));
    trim_to_ = upto;
  });
}

zxid_t lmdb_log::last_but(std::size_t records, std::size_t bytes) const {
  zxid_t found = 0;
  {
    auto txn = env_->begin(table_txn::mode::read);
    record_cursor c(*txn, state().base);
    bool there = c.at(now_.state.last);
    // Each start asks for this, and to count bytes is to read them from the disk.
    if (there && bytes > env_->used_bytes()) there = skip_back(c, std::exchange(records, 0));
    for (; there && records > 0 && bytes > 0; --records) {
      bytes -= std::min(bytes, c.value().size());
      there = c.prev();
    }
    if (there) found = c.zxid();
  }
  env_->drop_resident();
  return found > state().base ? found : 0;
}

zab::zab_peer::log_read_result lmdb_log::read(zxid_t after, std::size_t max_bytes) {
  return guarded_([&] {
    if (after < state().base) return zab::zab_peer::log_read_result{-1, {}, false};
    return reading(*this, after, max_bytes, true).finish();
  });
}

std::unique_ptr<log_reading> lmdb_log::begin_read(zxid_t after, std::size_t max_bytes) {
  return begin_read(after, max_bytes, true);
}

std::unique_ptr<log_reading> lmdb_log::begin_read(zxid_t after, std::size_t max_bytes, bool ends_here) {
  return guarded_([&]() -> std::unique_ptr<log_reading> {
    if (after < state().base || after >= now_.state.last) return nullptr;
    return std::make_unique<reading>(*this, after, max_bytes, ends_here);
  });
}

zab::zab_peer::found_records lmdb_log::find(std::span<const zxid_t> zxids, std::size_t max_bytes) {
  zab::zab_peer::found_records out;
  std::size_t bytes = 0;
  auto txn = env_->begin(table_txn::mode::read);
  record_cursor c(*txn, state().base);
  for (auto zxid : zxids) {
    if (!c.at(zxid) || !flaw_of(zxid, c.value()).empty()) {
      out.missing.push_back(zxid);
      continue;
    }
    if (bytes != 0 && bytes + c.value().size() > max_bytes) break;
    bytes += c.value().size();
    out.records.push_back({zxid, shared_bytes::copy_of(c.value().substr(record_header_bytes))});
  }
  return out;
}

std::vector<zxid_t> lmdb_log::damaged(zxid_t after) {
  std::vector<zxid_t> out;
  visit(after, [&](zxid_t zxid, const std::optional<std::string_view>& payload) {
    if (!payload) out.push_back(zxid);
  });
  return out;
}

void lmdb_log::visit(zxid_t after,
                     const std::function<void(zxid_t, const std::optional<std::string_view>& payload)>& f) {
  {
    auto txn = env_->begin(table_txn::mode::read);
    record_cursor c(*txn, state().base);
    auto last = after;
    std::size_t since_drop = 0;
    row_prefetch ahead;
    for (bool any = c.at_or_after(static_cast<std::uint64_t>(after) + 1); any; any = c.next()) {
      auto zxid = c.zxid();
      ahead.before(c.value());
      const auto payload = intact_payload(c);
      // A hole that ends in the epoch in which it begins tells what was in it.
      const auto previous = zxid_before(zxid, payload.value_or(""));
      if (epoch_of(previous) == epoch_of(last) && previous - last < most_missing)
        while (last < previous) f(++last, std::nullopt);
      require_no_hole(*env_, last, zxid, payload.value_or(""));
      f(zxid, payload);
      last = zxid;
      since_drop += c.value().size();
      if (since_drop > drop_resident_every) {
        env_->drop_resident();
        since_drop = 0;
      }
    }
    if (last < now_.state.last) rotten(*env_, now_.state.last, "is missing");
  }
  env_->drop_resident();
}

}  // namespace troupe::persistence
