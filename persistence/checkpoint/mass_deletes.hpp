#pragma once
/// The disk space that a checkpoint needs if it deletes many znodes.

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "persistence/checkpoint/sorted_rows.hpp"

namespace troupe::persistence {

inline bool is_mostly_deletes(const tree::state_delta& delta) {
  const auto deletes = std::ranges::count_if(delta.entries, [](const auto& row) { return row.value.empty(); });
  return static_cast<std::size_t>(deletes) > delta.entries.size() / 2;
}

/// Of a run of deleted rows, only the pages at its two ends remain. This reads the pages of all changed rows.
inline std::size_t bytes_to_delete_in_order(table_store& store, const tree::state_delta& delta) {
  constexpr std::size_t free_list_bytes_per_row = 8;
  constexpr std::size_t max_resident_rows = 1'000;
  std::size_t bytes = 0;
  std::size_t rows = 0;
  const tree::state_entry* previous = nullptr;
  const auto txn = store.begin(table_txn::mode::read);
  const auto continues_run = [&](const tree::state_entry& row) {
    if (previous == nullptr || previous->where != row.where || !row.value.empty()) return false;
    const auto next = txn->cursor(static_cast<std::size_t>(row.where));
    return !next->at_or_after(previous->key + 1) || next->key() >= row.key;
  };
  sorted_rows(delta).for_each([&](const tree::state_entry& row) {
    bytes += continues_run(row) ? free_list_bytes_per_row : row.value.size() + 2 * store.page_size();
    previous = &row;
    if (++rows % max_resident_rows == 0) store.drop_resident();
  });
  return bytes;
}

}  // namespace troupe::persistence
