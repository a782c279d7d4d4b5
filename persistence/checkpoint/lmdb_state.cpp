#include "persistence/checkpoint/lmdb_state.hpp"

#include <array>
#include <functional>
#include <optional>
#include <utility>

#include "cluster/tree/state_changes.hpp"
#include "persistence/checkpoint/mass_deletes.hpp"
#include "persistence/checkpoint/replaced_file.hpp"
#include "persistence/checkpoint/sorted_rows.hpp"
#include "persistence/lmdb/read_ahead.hpp"
#include "persistence/lmdb/row_prefetch.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t table_checkpoint = table_count;
constexpr std::uint64_t key_checkpoint = 0;

/// A transaction of more than this leaves LMDB with page buffers that are worth getting rid of.
constexpr std::size_t state_reopen_after = std::size_t{16} << 20;
constexpr std::size_t state_reopen_after_rows = 40'000;

/// A scan returns the resident pages of the map after this many bytes.
constexpr std::size_t max_mapped_bytes = std::size_t{8} << 20;

/// Of each table that has rows.
std::array<std::optional<std::uint64_t>, table_count> last_keys(table_txn& txn) {
  std::array<std::optional<std::uint64_t>, table_count> out;
  for (std::size_t table = 0; table < table_count; ++table)
    if (const auto rows = txn.cursor(table); rows->last()) out[table] = rows->key();
  return out;
}

/// A checkpoint below either of these is written in place without further checks.
constexpr std::size_t many_rows = 1'000;
constexpr std::size_t large_write_bytes = std::size_t{16} << 20;

bool prefers_rewrite(const table_store& store, const sorted_rows::write_cost& cost) {
  return cost.in_place_bytes >= std::max(large_write_bytes, cost.rewrite_bytes / 3 * 2) &&
         health::disk_budget::has_room_for_second_file(store.space(), cost.rewrite_bytes);
}

/// The new pages that a write in place needs, or nothing if the disk lacks them.
std::optional<std::size_t> fit_in_place(table_store& store, const tree::state_delta& delta,
                                        std::size_t estimate_bytes) {
  const auto space = store.space();
  if (health::disk_budget::is_small_write(space, estimate_bytes)) return estimate_bytes;
  const bool deletes = is_mostly_deletes(delta);
  if (!deletes && estimate_bytes < large_write_bytes) return estimate_bytes;
  const auto room_bytes = health::disk_budget::in_place_bytes(space, store.reusable_bytes(), deletes);
  if (deletes && estimate_bytes > room_bytes) estimate_bytes = bytes_to_delete_in_order(store, delta);
  return estimate_bytes <= room_bytes ? std::optional(estimate_bytes) : std::nullopt;
}

/// Even a few rows may not fit, if large values have added up while a learner held the checkpoint back.
bool values_fit(table_store& store, const tree::state_delta& delta) {
  const auto page_bytes = store.page_size();
  std::size_t bytes = 0;
  for (const auto& row : delta.entries) {
    const auto size = row.value.size();
    bytes += size <= page_bytes ? size : (size / page_bytes + 1) * page_bytes;
  }
  const auto space = store.space();
  return health::disk_budget::is_small_write(space, bytes) ||
         bytes <= health::disk_budget::in_place_bytes(space, store.reusable_bytes(), false);
}

/// In key order, LMDB reuses each page that deletes have emptied within the same transaction.
std::vector<const tree::state_entry*> in_write_order(const tree::state_delta& delta) {
  std::vector<const tree::state_entry*> rows;
  rows.reserve(delta.entries.size());
  const auto add = [&](const tree::state_entry& row) { rows.push_back(&row); };
  if (delta.entries.size() >= many_rows && is_mostly_deletes(delta))
    sorted_rows(delta).for_each(add);
  else
    std::ranges::for_each(delta.entries, add);
  return rows;
}

/// LMDB reuses the pages that a commit has freed only after one more commit. Without that commit, scattered deletes would take new
/// pages for two checkpoints in a row, which a nearly full disk may not have.
void reuse_pages_if_space_is_short(table_store& store, std::size_t write_bytes) {
  if (!health::disk_budget::must_reuse_pages(store.space(), write_bytes)) return;
  store.ensure_room(write_bytes);
  const auto txn = store.begin(table_txn::mode::write);
  const auto record = txn->get(table_checkpoint, key_checkpoint);
  if (!record) return;
  txn->put(table_checkpoint, key_checkpoint, std::string(*record));
  txn->commit();
}

}  // namespace

lmdb_state::lmdb_state(std::filesystem::path directory, std::size_t map_size_bytes, medium& on)
    : env_(on.open_tables(directory, map_size_bytes, {"meta", "nodes", "sessions", "acls", "checkpoint"})) {
  read_checkpoint(*env_->begin(table_txn::mode::read));
}

void lmdb_state::read_checkpoint(table_txn& txn) {
  auto v = txn.get(table_checkpoint, key_checkpoint);
  if (!v) {
    for (auto t : table_order)
      if (txn.cursor(index_of(t))->first())
        throw data_damage(env_->file().string() + ": the checkpoint has rows, but the record of its zxid is missing");
    sum_ = state_sum{};
    return;
  }
  auto record = decode_checkpoint_record(*v);
  if (!record) throw data_damage(env_->file().string() + ": the record of the checkpoint's zxid is corrupt");
  zxid_ = record->zxid, installed_ = record->installed, sum_ = record->sum;
}

template <class F>
auto lmdb_state::guarded(F&& f) {
  if (poisoned_) throw storage_error("the checkpoint store stopped after an error: " + *poisoned_);
  try {
    return f();
  } catch (const std::exception& e) {
    poisoned_ = e.what();
    install_.reset();
    throw;
  }
}

template <class F>
void lmdb_state::scan(table_txn& txn, F&& visit) {
  read_ahead(*env_, true);
  state_sum found;
  std::size_t mapped_bytes = 0;
  row_prefetch ahead;
  for (const auto table : table_order) {
    const auto cursor = txn.cursor(index_of(table));
    for (bool any = cursor->first(); any; any = cursor->next()) {
      const stored_entry row{table, cursor->key(), cursor->value()};
      ahead.before(row.stored);
      if (row.stored.size() < sealed_header_bytes) verified(table, row.key, row.stored);
      found.add(table, row.key, row.stored);
      visit(row);
      mapped_bytes += row.stored.size();
      if (mapped_bytes < max_mapped_bytes) continue;
      env_->drop_resident();
      mapped_bytes = 0;
    }
  }
  read_ahead(*env_, false);
  require_sum(found);
}

zxid_t lmdb_state::zxid() const { return zxid_; }
std::size_t lmdb_state::size_bytes() const { return env_->used_bytes(); }
std::size_t lmdb_state::page_bytes() const { return env_->page_size(); }
std::size_t lmdb_state::reusable_bytes() const { return env_->reusable_bytes(); }

std::optional<std::string> lmdb_state::compact() {
  if (install_ || (unfinished_ && unfinished_->copy)) return "the next checkpoint is being written to a second file";
  return guarded([&] {
    replaced_file old(env_->file());
    auto obstacle = env_->compact(progress_);
    old.free_in_steps([&] { progress_(1, 1); });
    return obstacle;
  });
}

state_sum lmdb_state::sum_of(table_txn& txn) {
  state_sum out;
  for (auto t : table_order) {
    auto c = txn.cursor(index_of(t));
    for (bool any = c->first(); any; any = c->next())
      if (c->value().size() >= sealed_header_bytes) out.add(t, c->key(), c->value());
  }
  return out;
}

void lmdb_state::require_sum(const state_sum& found) const {
  if (!sum_ || found == *sum_) return;
  auto how = found.count == sum_->count
                 ? std::to_string(found.count) + " rows with a wrong total checksum"
                 : std::to_string(found.count) + " rows instead of " + std::to_string(sum_->count);
  throw data_damage(env_->file().string() + ": the checkpoint is corrupt: it has " + how +
                    "; rows are lost or outdated");
}

void lmdb_state::forget_places() { places_.clear(); }

void lmdb_state::write(const tree::state_delta& delta) {
  guarded([&] { write_unguarded(delta); });
}

void lmdb_state::write_unguarded(const tree::state_delta& delta) {
  if (delta.zxid < zxid_)
    throw std::logic_error("checkpoint: " + zxid_text(delta.zxid) + " written after " + zxid_text(zxid_));
  abandon_install();
  const auto write_whole = [&] {
    if (delta.entries.size() < many_rows) return write_rows(*env_, delta, sum_, progress_);
    progress_(0, 1);
    const sorted_rows sorted(delta);
    if (const auto cost = sorted.estimate(*env_, rows()); !prefers_rewrite(*env_, cost)) {
      reuse_pages_if_space_is_short(*env_, cost.in_place_bytes);
      return write_rows(*env_, delta, sum_, progress_);
    }
    return rewrite(sorted, delta.zxid);
  };
  const auto sum = delta.partial || unfinished_ ? write_part(delta) : write_whole();
  if (delta.partial) return;
  unfinished_.reset();
  forget_places();
  zxid_ = delta.zxid;
  installed_ = false;
  sum_ = sum;
}

state_sum lmdb_state::rewrite(const sorted_rows& changes, zxid_t as_of) {
  constexpr std::size_t report_every_bytes = std::size_t{1} << 20;
  env_->reopen();  // LMDB keeps the page buffers of earlier transactions, and the new file has its own.
  const auto replacement = env_->begin_replacement(table_checkpoint + 1);
  state_sum sum;
  std::uint64_t old_rows = 0;
  std::size_t unreported_bytes = 0;
  row_merger merger(changes.stream(), [&](const stored_entry& row) {
    if (!replacement->append(index_of(row.where), row.key, row.stored))
      throw data_damage(env_->file().string() + ": the keys are out of order");
    sum.add(row.where, row.key, row.stored);
    unreported_bytes += row.stored.size();
    if (unreported_bytes < report_every_bytes) return;
    unreported_bytes = 0;
    progress_(old_rows, rows());
  });
  // An unchanged row keeps its checksum, and a corrupt row that has changed is repaired.
  scan(*env_->begin(table_txn::mode::read), [&](const stored_entry& row) {
    ++old_rows;
    merger.add(row);
  });
  merger.finish();
  const auto record = encode({as_of, false, sum});
  replacement->append(table_checkpoint, key_checkpoint, {record.data(), record.size()});
  replaced_file old(env_->file());
  replacement->commit();
  old.free_in_steps([&] { progress_(1, 1); });
  return sum;
}

tree::state_delta lmdb_state::unfinished_checkpoint::take_collected(zxid_t as_of) {
  tree::state_delta whole{as_of, {}};
  for (auto& [row, value] : std::exchange(collected, {}))
    whole.entries.push_back({row.first, row.second, std::move(value)});
  return whole;
}

bool lmdb_state::stage_parts() {
  if (!unfinished_) unfinished_ = unfinished_checkpoint{nullptr, sum_, {}};
  auto& [copy, sum, collected] = *unfinished_;
  if (!copy) copy = env_->stage_copy(part_of(progress_, 0, 2));
  if (copy && !collected.empty()) write_to_copy(unfinished_->take_collected(zxid_));
  return copy != nullptr;
}

/// Small transactions fit even if the memory has filled since the rows were taken, and they reuse the pages of the copy.
void lmdb_state::write_to_copy(const tree::state_delta& rows) {
  constexpr std::size_t max_cost_bytes = std::size_t{8} << 20;
  tree::state_delta slice{rows.zxid, {}};
  std::size_t cost_bytes = 0;
  std::size_t written_rows = 0;
  const auto of_rows = part_of(progress_, 1, 2);  // Copying the file is the first half.
  const auto write_slice = [&] {
    unfinished_->sum = write_rows(unfinished_->copy->tables(), slice, unfinished_->sum, no_progress);
    written_rows += slice.entries.size();
    of_rows(written_rows, rows.entries.size());
    slice.entries.clear();
    cost_bytes = 0;
  };
  sorted_rows(rows).for_each([&](const tree::state_entry& row) {
    if (cost_bytes >= max_cost_bytes) write_slice();
    cost_bytes += tree::checkpoint_cost(row.value.size(), 1, page_bytes());
    slice.entries.push_back(row);
  });
  write_slice();
}

bool lmdb_state::make_room_for(const tree::state_delta& delta, std::size_t free_memory_bytes) {
  return guarded([&] {
    if (!delta.partial && !unfinished_) {
      if (delta.entries.size() < many_rows) return values_fit(*env_, delta);
      progress_(0, 1);
      const auto cost = sorted_rows(delta).estimate(*env_, rows());
      if (prefers_rewrite(*env_, cost)) return true;
      const auto in_place_bytes = fit_in_place(*env_, delta, cost.in_place_bytes);
      if (!in_place_bytes) return false;
      if (*in_place_bytes < large_write_bytes || *in_place_bytes <= free_memory_bytes / 2) return true;
    }
    if (stage_parts()) return true;
    std::size_t bytes = 0;
    for (const auto& entry : delta.entries) bytes += entry.value.size();
    for (const auto& [row, value] : unfinished_->collected) bytes += value.size();
    const auto count = delta.entries.size() + unfinished_->collected.size();
    // LMDB copies each page of the file at most once.
    return tree::checkpoint_cost(bytes, 0) + std::min(tree::checkpoint_cost(0, count, page_bytes()), size_bytes()) <=
           free_memory_bytes;
  });
}

std::optional<state_sum> lmdb_state::write_part(const tree::state_delta& part) {
  stage_parts();
  auto& [copy, sum, collected] = *unfinished_;
  if (copy) {
    write_to_copy(part);
    if (part.partial) return sum;
    replaced_file old(env_->file());
    copy->commit();
    old.free_in_steps([&] { progress_(1, 1); });
    return sum;
  }
  for (const auto& entry : part.entries) collected[{entry.where, entry.key}] = entry.value;
  if (part.partial) return std::nullopt;
  return write_rows(*env_, unfinished_->take_collected(part.zxid), sum, progress_);
}

state_sum lmdb_state::write_rows(table_store& to, const tree::state_delta& delta,
                                 const std::optional<state_sum>& before, const progress& of_rows) const {
  std::size_t bytes = 0;
  for (auto& e : delta.entries) bytes += e.value.size() + 64;
  to.ensure_room(bytes);
  state_sum sum;
  for (bool done = false; !done;) try {
      auto txn = to.begin(table_txn::mode::write);
      sum = before ? *before : sum_of(*txn);
      auto last = last_keys(*txn);
      std::size_t begun_rows = 0;
      for (const auto* row : in_write_order(delta)) {
        if (++begun_rows % many_rows == 0) of_rows(begun_rows, delta.entries.size());
        const auto& e = *row;
        auto table = index_of(e.where);
        auto former = txn->get(table, e.key);
        if (former) {
          if (former->size() < sealed_header_bytes) verified(e.where, e.key, *former);
          sum.remove(e.where, e.key, *former);
        }
        if (e.value.empty()) {
          if (former) txn->erase(table, e.key);
          continue;
        }
        // New znodes come behind all others. Said to LMDB, it fills its pages with them instead of splitting each.
        const bool is_behind = !last[table] || e.key > *last[table];
        if (is_behind) last[table] = e.key;
        auto* p = txn->reserve(table, e.key, sealed_header_bytes + e.value.size(), is_behind);
        seal(e.where, e.key, e.value, p);
        sum.add(e.where, e.key, {p, sealed_header_bytes});
      }
      const auto record = encode({delta.zxid, false, sum});
      txn->put(table_checkpoint, key_checkpoint, {record.data(), record.size()});
      txn->commit();
      done = true;
    } catch (const map_full&) {
      to.grow();
    }
  if (bytes > state_reopen_after || delta.entries.size() > state_reopen_after_rows) to.reopen();
  to.drop_resident();
  return sum;
}

std::string_view lmdb_state::verified(tree::table t, std::uint64_t key, std::string_view stored) const {
  auto bytes = unseal(t, key, stored);
  if (!bytes)
    throw data_damage(env_->file().string() + ": entry " + std::to_string(key) + " of table " +
                      std::to_string(index_of(t)) + " is corrupt");
  return *bytes;
}

std::unique_ptr<tree::database> lmdb_state::load(const progress& of_rows) {
  return guarded([&] { return load_unguarded(of_rows); });
}

zxid_t lmdb_state::for_each_row(const std::function<void(const stored_entry&)>& f,
                                const std::function<void()>& at_end) {
  return guarded([&] {
    {
      auto txn = env_->begin(table_txn::mode::read);
      read_checkpoint(*txn);
      scan(*txn, [&](const stored_entry& row) {
        verified(row.where, row.key, row.stored);
        f(row);
      });
      if (at_end) at_end();
    }
    env_->drop_resident();
    return zxid_;
  });
}

epoch_chain lmdb_state::epochs() {
  return guarded([&] {
    auto txn = env_->begin(table_txn::mode::read);
    read_checkpoint(*txn);
    const auto row = txn->get(index_of(tree::table::meta), tree::epochs_key);
    return row ? tree::epochs_in_row(verified(tree::table::meta, tree::epochs_key, *row), zxid_) : epoch_chain{};
  });
}

zab::snap_chunk lmdb_state::read_chunk(std::uint32_t index, std::size_t max_bytes) {
  return guarded([&] {
    if (max_bytes != places_max_bytes_) places_.clear(), places_max_bytes_ = max_bytes;
    if (places_.empty()) places_.push_back({});
    if (index >= places_.size())
      throw std::logic_error("checkpoint: chunk " + std::to_string(index) + " wanted, next is " +
                             std::to_string(places_.size() - 1));
    auto txn = env_->begin(table_txn::mode::read);
    std::vector<stored_entry> entries;
    std::size_t bytes = 0;
    auto [table, key, sum] = places_[index];
    zab::snap_chunk out{zxid_, index, false, {}};
    row_prefetch ahead;
    for (; table < table_count; ++table, key = 0) {
      auto c = txn->cursor(index_of(table_order[table]));
      bool any = c->at_or_after(key);
      for (; any && (entries.empty() || bytes < max_bytes); any = c->next()) {
        ahead.before(c->value());
        verified(table_order[table], c->key(), c->value());
        sum.add(table_order[table], c->key(), c->value());
        entries.push_back({table_order[table], c->key(), c->value()});
        bytes += c->value().size() + 24;
      }
      if (any) {
        key = c->key();
        break;
      }
    }
    out.last = table == table_count;
    if (out.last) require_sum(sum);
    if (rows() != 0) out.percent = static_cast<std::uint8_t>(100 * sum.count / rows());
    if (!out.last && index + 1 == places_.size()) places_.push_back({table, key, sum});
    out.chunk = build_chunk(entries);
    env_->drop_resident();
    return out;
  });
}

std::size_t lmdb_state::scrub(std::size_t max_bytes) {
  return guarded([&] {
    std::size_t bytes = 0;
    {
      auto txn = env_->begin(table_txn::mode::read);
      if (scrubbed_table_ == table_count) scrubbed_table_ = 0;
      for (; scrubbed_table_ < table_count; ++scrubbed_table_, scrubbed_key_ = 0) {
        auto table = table_order[scrubbed_table_];
        auto c = txn->cursor(index_of(table));
        bool any = c->at_or_after(scrubbed_key_);
        for (; any && bytes < max_bytes; any = c->next()) {
          verified(table, c->key(), c->value());
          bytes += c->value().size();
        }
        if (!any) continue;
        scrubbed_key_ = c->key();
        break;
      }
    }
    env_->drop_resident();
    return bytes;
  });
}

bool lmdb_state::install_chunk(const zab::snap_chunk& chunk) {
  if (poisoned_) throw storage_error("the checkpoint store stopped after an error: " + *poisoned_);
  auto refuse = [&](const std::string& why) {
    install_.reset();
    throw storage_error("checkpoint " + zxid_text(chunk.zxid) + " of the leader, chunk " + std::to_string(chunk.index) +
                        ": " + why + "; the previous checkpoint is kept");
  };
  if (chunk.index != 0 && (!install_ || install_->next != chunk.index || install_->zxid != chunk.zxid))
    refuse("expected chunk " + (install_ ? std::to_string(install_->next) + " of " + zxid_text(install_->zxid) : "0"));
  if (chunk.zxid <= 0) refuse("has no zxid");
  std::vector<stored_entry> entries;
  try {  // all of it before the first change
    for_each_entry(chunk.chunk, [&](const stored_entry& e) { entries.push_back(e); });
  } catch (const std::runtime_error& e) {
    refuse(e.what());
  }
  bool in_order = true;
  auto done = guarded([&] {
    if (chunk.index == 0) {
      abandon_install();
      install_.emplace(env_->begin_replacement(table_checkpoint + 1), chunk.zxid);
    }
    for (auto& e : entries) {
      in_order = install_->rows->append(index_of(e.where), e.key, e.stored);
      if (!in_order) return false;
      install_->sum.add(e.where, e.key, e.stored);
    }
    ++install_->next;
    if (!chunk.last) return false;
    const auto record = encode({chunk.zxid, true, install_->sum});
    install_->rows->append(table_checkpoint, key_checkpoint, {record.data(), record.size()});
    install_->rows->commit();
    unfinished_.reset();
    sum_ = install_->sum;
    install_.reset();
    forget_places();
    zxid_ = chunk.zxid;
    installed_ = true;
    return true;
  });
  if (!in_order) refuse("entries are not in order");
  return done;
}

void lmdb_state::abandon_install() { install_.reset(); }

}  // namespace troupe::persistence
