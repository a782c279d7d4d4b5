#include "persistence/checkpoint/sorted_rows.hpp"

#include <algorithm>
#include <numeric>

namespace troupe::persistence {

namespace {

using keyed_rows = std::vector<std::pair<std::uint64_t, const tree::state_entry*>>;

/// A stable radix sort. The keys of znodes are small numbers, so it takes a fraction of the time of std::sort.
void sort_by_key(keyed_rows& rows) {
  constexpr unsigned digit_bits = 8;
  if (std::ranges::is_sorted(rows, {}, &keyed_rows::value_type::first)) return;
  std::uint64_t differing_bits = 0;
  for (const auto& row : rows) differing_bits |= row.first ^ rows.front().first;
  keyed_rows sorted(rows.size());
  for (unsigned shift = 0; shift < 64; shift += digit_bits) {
    const auto digit_of = [shift](std::uint64_t key) { return static_cast<std::uint8_t>(key >> shift); };
    if (digit_of(differing_bits) == 0) continue;
    std::array<std::size_t, std::size_t{1} << digit_bits> places{};
    for (const auto& row : rows) ++places[digit_of(row.first)];
    std::exclusive_scan(places.begin(), places.end(), places.begin(), std::size_t{0});
    for (const auto& row : rows) sorted[places[digit_of(row.first)]++] = row;
    rows.swap(sorted);
  }
}

/// In key order the rows lie anywhere in memory, and a value can be fetched only once its entry has arrived.
void prefetch_rows_after(const keyed_rows& rows, std::size_t index) {
  constexpr std::size_t ahead = 8;
  constexpr std::size_t line_bytes = 64;
  constexpr std::size_t max_bytes = 4 * line_bytes;
  if (index + 2 * ahead >= rows.size()) return;
  __builtin_prefetch(&rows[index + 2 * ahead].second->value);
  const auto& value = rows[index + ahead].second->value;
  for (std::size_t at = 0; at < std::min(value.size(), max_bytes); at += line_bytes) __builtin_prefetch(&value[at]);
  // g++ takes a function that only prefetches for one without an effect, and drops the calls.
  asm volatile("");
}

}  // namespace

sorted_rows::sorted_rows(const tree::state_delta& delta) {
  tables_[static_cast<std::size_t>(tree::table::nodes)].reserve(delta.entries.size());
  for (const auto& row : delta.entries) tables_[static_cast<std::size_t>(row.where)].emplace_back(row.key, &row);
  for (auto& rows : tables_) {
    sort_by_key(rows);
    const auto has_same_key = [](const auto& a, const auto& b) { return a.first == b.first; };
    rows.erase(rows.begin(), std::unique(rows.rbegin(), rows.rend(), has_same_key).base());
  }
}

sorted_rows::write_cost sorted_rows::estimate(table_store& store, std::size_t stored_rows) const {
  const auto page_bytes = store.page_size();
  const auto live_bytes = store.used_bytes() - store.reusable_bytes();
  const auto usual_row_bytes = live_bytes / std::max<std::size_t>(stored_rows, 1);
  std::size_t changed_bytes = 0;
  std::size_t copied_bytes = 0;
  std::size_t added_bytes = 0;
  const auto txn = store.begin(table_txn::mode::read);
  for (std::size_t table = 0; table < table_count; ++table) {
    const auto stored = txn->cursor(table);
    const auto last_key = stored->last() ? stored->key() : 0;
    std::uint64_t previous_key = 0;
    for (const auto& [key, row] : tables_[table]) {
      (key > last_key ? added_bytes : changed_bytes) += row->value.size();
      // Rows with close keys share a page.
      const auto distance = std::min<std::uint64_t>(key - std::exchange(previous_key, key), page_bytes);
      if (key <= last_key) copied_bytes += std::min<std::size_t>(distance * usual_row_bytes, page_bytes);
    }
  }
  return {std::max(changed_bytes, std::min(copied_bytes, live_bytes)) + added_bytes,
          std::max(changed_bytes, live_bytes) + added_bytes};
}

change_stream sorted_rows::stream() const {
  return [this, table = std::size_t{0}, next = std::size_t{0}]() mutable -> const tree::state_entry* {
    for (; table < table_count; ++table, next = 0) {
      const auto& rows = tables_[static_cast<std::size_t>(table_order[table])];
      if (next == rows.size()) continue;
      prefetch_rows_after(rows, next);
      return rows[next++].second;
    }
    return nullptr;
  };
}

}  // namespace troupe::persistence
